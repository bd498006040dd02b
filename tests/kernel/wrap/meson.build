# The wrapper, against a model and the bare guest.
wrap_twin = static_library('wrap_twin', 'difference.c', 'levels.c', 'machine.c', 'poster.c', 'substitute.c', 'twin.c',
  dependencies: kernel_rig_dep)
wrap_twin_dep = declare_dependency(link_with: wrap_twin, dependencies: kernel_rig_dep)

wrap_guests = []
wrap_args = ['-DGOLDEN_STORAGE="' + meson.project_source_root() / 'tests/golden/wrapper_v1.txt' + '"']
foreach version : ['1', '2']
  wrap_guests += custom_target(output: 'guest_' + version + '.wasm', input: 'guest.c', depend_files: 'commands.h',
    build_by_default: true,
    command: [find_program('clang'), '--target=wasm32-unknown-unknown', '-mcpu=mvp', '-mbulk-memory', '-O1', '-ffreestanding',
      '-nostdlib', '-Wl,--no-entry,--strip-debug', '-I', meson.project_source_root(), '-DVERSION=' + version, '@INPUT@', '-o', '@OUTPUT@'])
  wrap_args += '-DGUEST_' + version + '="' + wrap_guests[-1].full_path() + '"'
endforeach

test('kernel_wrap',
  executable('test_wrap', 'story.c', 'test_delayed.c', 'test_hostile.c', 'test_life.c', 'test_order.c',
    c_args: wrap_args, dependencies: wrap_twin_dep),
  depends: wrap_guests, suite: 'kernel', timeout: 600)

test_wrap_generated = executable('test_wrap_generated', 'generate.c', 'test_generated.c', dependencies: wrap_twin_dep)
test('kernel_wrap_generated', test_wrap_generated, args: ['1', '3'], suite: 'kernel', timeout: 300)
test('kernel_wrap_generated_long', test_wrap_generated, args: ['4', '200'], suite: 'full', timeout: 1800)

test('kernel_wrap_compare', executable('wrap_compare', 'compare.c', dependencies: wrap_twin_dep),
  args: [wrap_guests[0], files('example.txt')], suite: 'kernel', timeout: 120)
