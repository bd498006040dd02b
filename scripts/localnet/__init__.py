"""Runs a network on loopback, for scripts/cluster.sh, the demo, the benchmarks and the tests."""
