"""Tests import shared code by its path from the repository's root, which each test puts on sys.path."""
