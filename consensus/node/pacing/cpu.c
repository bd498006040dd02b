#include "consensus/node/pacing/cpu.h"

#include "common/clock.h"
#include "consensus/node/pacing/processors.h"

void cpu_open(struct cpu *cpu, const struct runtime *runtime)
{
    *cpu = (struct cpu){.runtime = runtime};
    if (runtime->options.precheck == PRECHECK_ALWAYS ||
        (runtime->options.precheck == PRECHECK_AUTO && processors_has_second()))
        cpu->precheck = precheck_open();
}

void cpu_close(struct cpu *cpu)
{
    precheck_close(cpu->precheck);
}

void cpu_turn(struct cpu *cpu)
{
    api_set_share(cpu->runtime->api, cpu->tempo.share_bytes);
    if (tempo_note(&cpu->tempo, clock_now_us(), tempo_waited_us()))
        api_set_slower(cpu->runtime->api, cpu->tempo.doublings);
}

uint64_t cpu_stretched_beat_us(const struct cpu *cpu)
{
    const uint32_t doublings = cpu->tempo.doublings;

    return doublings > 0 ? cpu->runtime->options.parameters.beat_us << doublings : 0;
}

bool cpu_prechecks(const struct cpu *cpu)
{
    return cpu->precheck != NULL &&
           (cpu->runtime->options.precheck == PRECHECK_ALWAYS || cpu->tempo.is_ample);
}
