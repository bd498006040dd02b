# The checker of docs/spec/guest-inbox.md. It links nothing of DSN.
inbox_rules_dep = declare_dependency(include_directories: root,
  link_with: static_library('inbox_rules', 'frames.c', 'history.c', 'operations.c', include_directories: root))

test('inbox_rules', executable('test_inbox_rules', 'test_rules.c', dependencies: inbox_rules_dep),
  suite: ['kernel', 'quick', 'sanitize'])

inbox_recording_tools = [
  executable('check_inbox', 'check_inbox.c', dependencies: inbox_rules_dep),
  custom_target(output: 'recorder.wasm', input: 'recorder.wat', build_by_default: true,
    command: [wat2wasm, '@INPUT@', '-o', '@OUTPUT@'])]
