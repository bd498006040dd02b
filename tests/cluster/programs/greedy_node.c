/* Linked around dsn-node: a faulty member that admits and proposes everything, whatever the quotas say. It gives a batch's
 * place in the admission window back once the batch is accepted, so it keeps sending batches that nobody orders. */
#include "common/quota.h"
#include "consensus/core/accounts.h"
#include "consensus/worker/tickets.h"

struct verdict admit(const struct quota_view *view,
                     const struct quota_request *request) __asm__("__wrap_quota_judge");
bool propose(const struct accounts *accounts,
             const struct batch_table *batches,
             const struct batch_entry *entry) __asm__("__wrap_accounts_may_propose");
void accept_and_forget(struct tickets *tickets,
                       const struct digest *digest) __asm__("__wrap_tickets_accepted");
void tell_accepted(struct tickets *tickets,
                   const struct digest *digest) __asm__("__real_tickets_accepted");

struct verdict admit(const struct quota_view *view, const struct quota_request *request)
{
    (void)view, (void)request;
    return VERDICT_ADMITTED;
}

bool propose(const struct accounts *accounts,
             const struct batch_table *batches,
             const struct batch_entry *entry)
{
    (void)accounts, (void)batches, (void)entry;
    return true;
}

void accept_and_forget(struct tickets *tickets, const struct digest *digest)
{
    tell_accepted(tickets, digest);
    tickets_failed(tickets, digest, "it is forgotten");
}
