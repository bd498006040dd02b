# A member's decisions between epochs, under crashes and lost stores (model.h).
succession_sim_sources = files('main.c', 'member.c')
succession_sim = executable('succession_sim', succession_sim_sources, include_directories: root,
  link_with: [sim_parts, sim_crypto_fast], dependencies: consensus_succession_dep)
test('sim_succession', succession_sim, args: ['--count', '3000'], suite: ['sim', 'quick'], timeout: 300)
if sim_is_plain
  mutated_programs += executable('succession_sim_mutated', succession_sim_sources, link_whole: sim_mutated_core,
    link_with: [sim_parts, sim_crypto_fast], dependencies: [consensus_succession_dep, consensus_core_dep])
  executable('succession_sim_traced', succession_sim_sources, 'model_trace.c', link_whole: sim_mutated_core,
    link_with: [itf, sim_parts, sim_crypto_fast], dependencies: [consensus_succession_dep, consensus_core_dep],
    link_args: '-Wl,--wrap=marks_begin,--wrap=marks_note_end,--wrap=marks_close_oldest,--wrap=marks_runs,' +
      '--wrap=marks_successor,--wrap=carry_next,--wrap=outcome_add')
endif
