# Around a kernel that runs natively. ../meson.build makes the library.
rollup_host_sources = files(
  'calls.c',
  'durable.c',
  'durable_node.c',
  'engine.c',
  'kernel_compile.c',
  'kernel_file.c',
  'kernel_imports.c',
  'kernel_load.c',
  'kernel_memory.c',
  'kernel_module.c',
  'kernel_scan.c',
  'pack.c', 'first_layout.c',
  'preimages.c',
  'pvm.c',
)
