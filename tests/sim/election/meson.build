# Elections under crashes, partitions, false L1 nodes and Byzantine members and candidates (model.h).
election_sim_sources = files('checks.c', 'main.c', 'members.c', 'work.c', '../random.c', '../../unit/common/election/sample.c')
election_sim = executable('election_sim', election_sim_sources, crypto_fast_source, dependencies: common_election_dep)
test('sim_election', election_sim, args: ['--count', '100'], suite: ['sim', 'quick'], timeout: 300)
test('sim_election_full', election_sim, args: ['--count', '1000'], suite: ['sim', 'full'], timeout: 600)
if sim_is_plain
  mutated_programs += executable('election_sim_mutated', objects: election_sim.extract_all_objects(recursive: false),
    link_whole: static_library('sim_mutated_election', mutation_switch, mutated_election, kwargs: mutated_settings),
    dependencies: [consensus_order_dep, common_election_dep])
endif
