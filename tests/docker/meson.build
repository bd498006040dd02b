# docker/: what can be checked without an engine; a part whose tool is missing counts as skipped.
check_docker = find_program('../../scripts/check_docker.sh')
foreach part : ['scripts', 'compose']
  test('docker_' + part, check_docker, args: part, suite: ['lint', 'ci'])
endforeach
test('docker_run_operator', find_program('test_run_operator.sh'), suite: ['lint', 'ci'])
