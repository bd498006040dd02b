/* The wallets' code charges its work to the kernel's run, and in the host there is none. The build gives dsn_charge this name. */
#include <stdint.h>

void signature_charge(uint32_t instructions);
void signature_charge(uint32_t instructions)
{
    (void)instructions;
}
