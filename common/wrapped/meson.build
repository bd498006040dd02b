# Freestanding, and only a header: the wrapper and the tools include it.
common_wrapped_header = files('wrapped.h')
