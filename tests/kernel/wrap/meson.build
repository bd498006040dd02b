# The wrapper, against a model and the bare guest.
wrap_twin = static_library('wrap_twin', 'difference.c', 'levels.c', 'machine.c', 'poster.c', 'substitute.c', 'twin.c',
  dependencies: kernel_rig_dep)
wrap_twin_dep = declare_dependency(link_with: wrap_twin, dependencies: kernel_rig_dep)

wrap_guests = []
wrap_args = ['-DGOLDEN="' + meson.project_source_root() / 'tests/golden' + '"']
wrap_clang = [find_program('clang'), '--target=wasm32-unknown-unknown', '-mcpu=mvp', '-mbulk-memory', '-O1', '-ffreestanding',
  '-nostdlib', '-Wl,--no-entry,--strip-debug', '-I', meson.project_source_root(), '@INPUT@', '-o', '@OUTPUT@']
foreach version : ['1', '2']
  wrap_guests += custom_target(output: 'guest_' + version + '.wasm', input: 'guest.c', depend_files: 'commands.h',
    build_by_default: true, command: wrap_clang + ['-DVERSION=' + version])
  wrap_args += '-DGUEST_' + version + '="' + wrap_guests[-1].full_path() + '"'
endforeach

test_wrap = executable('test_wrap', 'story.c', 'test_delayed.c', 'test_governed.c', 'test_hostile.c', 'test_life.c', 'test_limits.c',
  'test_order.c', 'test_stored.c', 'test_strangers.c', 'test_unread.c', c_args: wrap_args, dependencies: wrap_twin_dep)
test('kernel_wrap', test_wrap, depends: wrap_guests, suite: ['kernel', 'quick', 'sanitize'], timeout: 600)
test('kernel_wrap_strangers', test_wrap, args: 'strangers_*', env: {'STRANGER_SEEDS': '40'}, depends: wrap_guests, suite: 'full',
  timeout: 900)
test('kernel_wrap_3s', test_wrap, env: short_blocks, depends: wrap_guests, suite: 'full', timeout: 600)

# tests/releases/meson.build runs these.
test_wrap_losses = executable('test_wrap_losses', 'test_losses.c', dependencies: wrap_twin_dep)
test_wrap_whole = executable('test_wrap_whole', 'test_whole.c', dependencies: wrap_twin_dep)

test_wrap_generated = executable('test_wrap_generated', 'generate.c', 'test_generated.c', 'traffic.c',
  dependencies: [wrap_twin_dep, inbox_rules_dep])
test('kernel_wrap_generated', test_wrap_generated, args: ['1', '3'], suite: ['kernel', 'ci', 'sanitize'], timeout: 300)
test('kernel_wrap_generated_long', test_wrap_generated, args: ['4', '200'], suite: 'full', timeout: 1800)

wrap_ledger = custom_target(output: 'ledger.wasm', input: 'ledger.c', depend_files: 'ledger.h',
  command: wrap_clang + ['-isystem', meson.project_source_root() / 'rollup-kernel/kernel/shim'])
test_wrap_undo = executable('test_wrap_undo', 'test_undo.c', dependencies: wrap_twin_dep)
test('kernel_wrap_undo', test_wrap_undo, args: [wrap_ledger, '0', '20'], suite: ['kernel', 'ci'], timeout: 300)
test('kernel_wrap_undo_long', test_wrap_undo, args: [wrap_ledger, '20', '600'], suite: 'full', timeout: 1800)

wrap_compare = executable('wrap_compare', 'compare.c', dependencies: wrap_twin_dep)
test('kernel_wrap_compare', wrap_compare,
  args: [wrap_guests[0], files('example.txt')], suite: ['kernel', 'ci', 'sanitize'], timeout: 120)

# examples/guest, as its author runs it. These are declared here because they need wrap_compare.
if get_option('b_sanitize') == 'none'
  guest_programs = [dsn_tool, dsn_node, dsn_observer, dsn_sequencer]
  test('application_guest', find_program('../../application/guest.py'), args: ['--build', meson.project_build_root()],
    depends: guest_programs + [wrap_compare], suite: ['cluster', 'ci'], timeout: 600)
  test('application_guest_upgrades', find_program('../../application/guest_upgrades.py'), args: ['--build', meson.project_build_root()],
    env: {'RUST_VERSION': '1.96.0'}, depends: guest_programs, suite: 'full', timeout: 600)
endif
