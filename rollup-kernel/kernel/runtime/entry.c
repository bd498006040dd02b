#include "rollup-kernel/kernel/runtime/sandbox.h"

void dsn_sandbox_entry(const struct callback *callback)
{
    const struct application_context *context = callback->context;

    switch (callback->kind) {
    case CALLBACK_INIT:
        application.init(callback->data);
        return;
    case CALLBACK_MIGRATE:
    case CALLBACK_TIMER: /* a branch of its own would add a step to every callback, and so change fees and digests */
        if (callback->timer != NULL)
            application.timer(callback->timer, context);
        else
            callback->migration->is_done = application.migrate(&callback->migration->request);
        break;
    case CALLBACK_APPLY:
        application.apply(callback->data, context);
        break;
    case CALLBACK_ADMIT:
        application.admit(callback->data, context);
        break;
    case CALLBACK_END_BLOCK:
        application.end_block(context->preblock);
        break;
    case CALLBACK_DEPOSIT:
        (application.deposit != NULL ? application.deposit : refund)(callback->data,
                                                                     callback->amount, context);
        break;
    case CALLBACK_DEPOSIT_TOKEN:
        dsn_require(application.deposit_token != NULL, "this rollup takes no tokens");
        application.deposit_token(callback->deposit, context);
        break;
    case CALLBACK_CALL:
        application.call(callback->call, context);
        break;
    case CALLBACK_CHARGE:
        application.charge(callback->call, callback->amount);
        break;
    }
    if (application.save != NULL) application.save();
}
