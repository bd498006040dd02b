# Finding and keeping evidence against members (evidence.h).
observer_evidence_needs = [proto_bond, proto_client, observer_archive_dep, common_dep, libevent, jansson]
observer_evidence_dep = declare_dependency(dependencies: observer_evidence_needs,
  link_with: static_library('observer_evidence', 'evidence.c', 'probe.c', 'store.c',
    include_directories: root, dependencies: observer_evidence_needs))
