# How a submission ends, and the HTTP replies that say so (submission.h).
proto_submission_lib = static_library('proto_submission', 'guest.c', 'resends.c', 'submission.c',
  include_directories: root, dependencies: [proto_json, libevent])
proto_submission = declare_dependency(link_with: proto_submission_lib, dependencies: [proto_json, libevent])
