# libdsn as others use it: its header and its shared library. Tests that look into the sources bring their own copy.
test('libdsn',
  executable('test_libdsn', 'test_libdsn.c', include_directories: root, link_with: libdsn,
    dependencies: [verify_world_dep, common_dep, cmocka]),
  suite: ['unit', 'quick', 'sanitize'])
libdsn_probe = executable('libdsn_probe', 'probe.c', include_directories: root, link_with: libdsn)
