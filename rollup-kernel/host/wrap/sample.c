#include "rollup-kernel/host/wrap/sample.h"

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/host/pvm.h"

/* The first level ends the sample if it takes more. */
#define SAMPLE_WORK_MAX      UINT64_C(4000000000)
#define SAMPLE_L1_LEVELS_MAX 8

/* An L1 level: its length, the runs that the wrapper leaves to the guest, and its steps. */
#define L1_LEVEL_MS   6000u
#define L1_LEVEL_RUNS 900u
#define L1_LEVEL_WORK UINT64_C(64000000000)

/* Octez' CPU for a run, as measured with kernels of 0.1 and 5 MB. It should not need more than half a core. */
#define RUN_MS          7u
#define BYTES_PER_MS    500000u
#define HEADROOM_FACTOR 2u

struct sampler {
    struct pvm *pvm;
    struct wrapped_progress progress;
    int32_t l1_level;
    void (*before_run)(void);
};

/* One run of the wrapper. Adds what the guest did in it. */
static enum pvm_result step(struct wrap_sample *sample, struct sampler *sampler)
{
    const struct wrapped_progress before = sampler->progress;
    struct wrapped_progress *now = &sampler->progress;
    struct bytes value;

    if (pvm_load(sampler->pvm) == PVM_AGAIN) sampler->before_run();
    const enum pvm_result result = pvm_step(sampler->pvm);
    if (durable_value(&value, pvm_durable(sampler->pvm), durable_path(WRAPPED_PROGRESS_PATH)) &&
        value.len == sizeof *now)
        memcpy(now, value.data, sizeof *now);
    sample->runs += now->runs - before.runs;
    sample->traps += now->traps - before.traps;
    sample->work += u64_minus(now->l1_work, before.l1_work);
    sample->is_finished = sample->is_finished || now->levels > before.levels;
    return result;
}

/* The guest has reached a limit, or has not read the message. Its next levels can take very long. */
static bool needs_another_level(const struct sampler *sampler)
{
    return sampler->progress.undone > 0 || sampler->progress.misses > 0;
}

/* Without a committee, L1 forces a direct message at once. Returns PVM_LEVEL_DONE unless the sample must end here. */
static enum pvm_result sample_level(struct wrap_sample *ret_sample, struct sampler *sampler)
{
    static const uint8_t bytes[1 + PVM_ADDRESS_BYTES + 2] = {[1 + PVM_ADDRESS_BYTES] =
                                                                 WRAPPED_TAG_DIRECT};
    const struct bytes message = {bytes, sizeof bytes};
    enum pvm_result result = PVM_LEVEL_DONE;

    *ret_sample = (struct wrap_sample){.runs = 0};
    for (int i = 0; i < SAMPLE_L1_LEVELS_MAX && result == PVM_LEVEL_DONE; i++) {
        const int32_t number = ++sampler->l1_level;
        const struct pvm_level level = {
            .level = number, .predecessor_timestamp = (int64_t)number * WRAPPED_LEVEL_SECONDS};

        pvm_begin(sampler->pvm, &level, &message, i == 0);
        do
            result = step(ret_sample, sampler);
        while (result == PVM_AGAIN && ret_sample->work < SAMPLE_WORK_MAX &&
               !needs_another_level(sampler));
        if (ret_sample->is_finished) break;
    }
    return result;
}

enum status wrap_sample(struct wrap_sample *ret_sample,
                        struct bytes wrapped,
                        void (*before_run)(void),
                        struct error_line *error)
{
    const struct pvm_options options = {.origination_level = 1, .slow_vm_fallback = true};
    struct engine *engine = engine_new(NULL);
    struct sampler sampler = {.pvm = pvm_new(&options, engine, pvm_originate(wrapped)),
                              .l1_level = options.origination_level,
                              .before_run = before_run};
    enum status status = OK;

    engine_compile_in_memory(engine);
    enum pvm_result result = sample_level(ret_sample, &sampler);

    if (result == PVM_LEVEL_DONE && ret_sample->is_finished && !needs_another_level(&sampler))
        result = sample_level(ret_sample, &sampler);
    if (result == PVM_BROKEN) status = error_line_set(error, ERR_IO, "%s", pvm_error(sampler.pvm));
    pvm_close(sampler.pvm);
    engine_close(engine);
    return status;
}

uint64_t wrap_sample_delay_ms(const struct wrap_sample *sample, size_t wrapped_bytes)
{
    const uint64_t runs = u64_max(sample->runs, 1);
    const uint64_t by_cpu = HEADROOM_FACTOR * runs * (RUN_MS + wrapped_bytes / BYTES_PER_MS);
    const uint64_t by_runs = runs * L1_LEVEL_MS / L1_LEVEL_RUNS;
    const uint64_t by_work = HEADROOM_FACTOR * sample->work * L1_LEVEL_MS / L1_LEVEL_WORK;

    return u64_max(by_cpu, u64_max(by_runs, by_work));
}
