test('system_mutations_apply', find_program('mutations.py'), args: '--check', suite: ['sim', 'ci'])
