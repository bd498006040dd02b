"""Scripts import shared code by its path from the repository's root."""
