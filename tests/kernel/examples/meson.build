# Exits, fees and outcomes of the examples that hold funds. tests/application/exits.py adds those in Rust, and earlier releases.
test_examples = executable('test_kernel_examples', 'accounts.c', 'test_examples.c', '../calls_rig.c', link_whole: border,
  dependencies: [kernel_rig_dep, sequencer_dep], c_args: kernel_calls_args)
test('kernel_examples', test_examples, args: ['payments', wallets_built['payments']],
  suite: ['kernel', 'ci'], timeout: 300)
if get_option('b_sanitize') == 'none'
  test('application_exits', find_program('../../application/exits.py'), args: ['--build', meson.project_build_root()],
    depends: [test_examples, wallets_built['payments'], application_testing, dsn_tool], suite: 'full', timeout: 1800)
endif
