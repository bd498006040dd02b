# Publishes the archive's pages to an IPFS node.
observer_ipfs = static_library('observer_ipfs', 'car.c', 'kubo.c', 'pages.c', 'progress.c', 'publisher.c', 'roots.c',
  include_directories: root, dependencies: observer_archive_dep)
