;; A plain Tezos kernel that appends each result of read_input to /log, as: level u32 LE | id u32 LE | length u32 LE | message.
;; After the external message "b" it reboots, after "s" it stops reading, and after "t" it traps.
(module
  (import "smart_rollup_core" "read_input" (func $read (param i32 i32 i32) (result i32)))
  (import "smart_rollup_core" "store_write" (func $write (param i32 i32 i32 i32 i32) (result i32)))
  (import "smart_rollup_core" "store_value_size" (func $size (param i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 8192) "/log")
  (data (i32.const 8200) "/kernel/env/reboot")

  ;; Appends the memory below $end. Tezos takes 2,048 bytes in a call.
  (func $append (param $end i32) (local $at i32) (local $left i32) (local $before i32)
    (local.set $before (call $size (i32.const 8192) (i32.const 4)))
    (if (i32.lt_s (local.get $before) (i32.const 0)) (then (local.set $before (i32.const 0))))
    (loop $slices
      (local.set $left (i32.sub (local.get $end) (local.get $at)))
      (drop (call $write (i32.const 8192) (i32.const 4) (i32.add (local.get $before) (local.get $at)) (local.get $at)
        (select (local.get $left) (i32.const 2048) (i32.lt_u (local.get $left) (i32.const 2048)))))
      (local.set $at (i32.add (local.get $at) (i32.const 2048)))
      (br_if $slices (i32.lt_u (local.get $at) (local.get $end)))))

  (func $is_command (param $letter i32) (result i32)
    (i32.and (i32.eq (i32.load (i32.const 8)) (i32.const 2))
      (i32.and (i32.eq (i32.load8_u (i32.const 12)) (i32.const 1)) (i32.eq (i32.load8_u (i32.const 13)) (local.get $letter)))))

  (func (export "kernel_run")
    (loop $messages
      (i32.store (i32.const 8) (call $read (i32.const 0) (i32.const 12) (i32.const 8000)))
      (call $append (i32.add (i32.const 12) (i32.load (i32.const 8))))
      (if (call $is_command (i32.const 0x62)) (then
        (drop (call $write (i32.const 8200) (i32.const 18) (i32.const 0) (i32.const 0) (i32.const 0)))
        (return)))
      (if (call $is_command (i32.const 0x73)) (then (return)))
      (if (call $is_command (i32.const 0x74)) (then (unreachable)))
      (br_if $messages (i32.load (i32.const 8))))))
