"""The environment that a test gets from its user."""

import os

# The other variables that begin with DSN_ are settings of the programs.
BUILD_VARIABLES = ("DSN_CACHE", "DSN_SOURCE_MIRROR", "DSN_TOOLS", "DSN_RELEASE_BUILD")


def inherited_variables() -> dict[str, str]:
    """Tests expect the programs' defaults, whatever the user has set for a network of their own."""
    return {name: value for name, value in os.environ.items() if not name.startswith("DSN_") or name in BUILD_VARIABLES}
