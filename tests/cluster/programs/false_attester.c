/* dsn-node, except that each of its attestations names a false digest. */
#include "consensus/core/wire.h"

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker chooses these names. */
void __real_wire_write_attestation(struct writer *writer, const struct wire_attestation *real);
void __wrap_wire_write_attestation(struct writer *writer, const struct wire_attestation *real);
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

void __wrap_wire_write_attestation(struct writer *writer, const struct wire_attestation *real)
{
    struct wire_attestation attestation = *real;

    attestation.digest.bytes[0] ^= 1;
    __real_wire_write_attestation(writer, &attestation);
}
