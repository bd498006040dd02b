#include "consensus/pacing/outbox.h"

#include <stdlib.h>

static struct bytes copy_to(void *memory, const void *data, size_t len)
{
    if (len > 0) memcpy(memory, data, len);
    return (struct bytes){memory, len};
}

void outbox_push(struct outbox *outbox, const struct core_action *action, uint64_t write)
{
    const size_t refs_len = action->refs_count * sizeof *action->refs;
    struct outbox_item *item =
        malloc(sizeof *item + refs_len + action->message.len + action->record.len);

    CHECK(item != NULL);
    uint8_t *data = (uint8_t *)item->refs + refs_len;
    *item = (struct outbox_item){.write = write, .action = *action};
    (void)copy_to(item->refs, action->refs, refs_len);
    item->action.refs = item->refs;
    item->action.message = copy_to(data, action->message.data, action->message.len);
    item->action.record =
        copy_to(data + action->message.len, action->record.data, action->record.len);
    if (action->preblock != NULL) {
        item->preblock = *action->preblock;
        item->action.preblock = &item->preblock;
    }
    *(outbox->count == 0 ? &outbox->first : &outbox->last->next) = item;
    outbox->last = item;
    outbox->count++;
}

struct outbox_item *outbox_pop(struct outbox *outbox)
{
    struct outbox_item *item = outbox->first;

    if (item == NULL) return NULL;
    outbox->first = item->next;
    outbox->count--;
    return item;
}
