proto_members_lib = static_library('proto_members',
  'confirmer.c', 'doubts.c', 'member_status.c', 'members.c', 'nearest.c', 'refusals.c', 'submitter.c',
  'tips.c',
  include_directories: root,
  dependencies: [proto_client, proto_submission, proto_verify, common_dep, libevent])
proto_members = declare_dependency(link_with: proto_members_lib, include_directories: root,
  dependencies: [proto_client, proto_submission, proto_verify, common_dep, libevent])
