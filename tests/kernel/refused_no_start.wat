;; A valid module that traps before kernel_run, because its data lies outside its memory.
(module
  (memory (export "mem") 1)
  (data (i32.const 65536) "x")
  (func (export "kernel_run")))
