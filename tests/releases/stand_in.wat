;; The kernel in the recorded rollup directories. A real one contains libsodium, so it cannot be committed.
;; It counts its runs in /count. record.py replaces PATHS with the storage paths that tell a release's kernels apart.
(module
  (import "smart_rollup_core" "store_read" (func $read (param i32 i32 i32 i32 i32) (result i32)))
  (import "smart_rollup_core" "store_write" (func $write (param i32 i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 8) "/count no config PATHS")
  (func (export "kernel_run")
    (drop (call $read (i32.const 8) (i32.const 6) (i32.const 0) (i32.const 0) (i32.const 4)))
    (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
    (drop (call $write (i32.const 8) (i32.const 6) (i32.const 0) (i32.const 0) (i32.const 4)))))
