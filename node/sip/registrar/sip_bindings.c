/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/registrar/sip_bindings.h"

#include "base/util/cleanup.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/hub/im_hub.h"
#include "node/sip/core/sip_record.h"
#include "node/sip/registrar/sip_device.h"

#define BINDING_FIELD(type, name) {SIP_RECORD_##type, offsetof(struct sip_bindings_value, name)}

static const struct sip_record_field binding_fields[] = {
    BINDING_FIELD(TEXT, user),
    BINDING_FIELD(TEXT, contact),
    BINDING_FIELD(TEXT, params),
    BINDING_FIELD(TEXT, path),
    BINDING_FIELD(TEXT, user_agent),
    BINDING_FIELD(TEXT, call_id),
    BINDING_FIELD(NUMBER, cseq),
    BINDING_FIELD(NUMBER, is_from_trunk),
    BINDING_FIELD(HOP, flow),
    BINDING_FIELD(WIDE, stamp.credentials_index),
    BINDING_FIELD(WIDE, stamp.login_ms),
    BINDING_FIELD(HOP, former_flow),
    BINDING_FIELD(NUMBER, is_continued),
    BINDING_FIELD(NUMBER, accepts_cpim),
    BINDING_FIELD(NUMBER, is_direct),
    BINDING_FIELD(WIDE, device),
    BINDING_FIELD(WIDE, stamp.device_password),
    BINDING_FIELD(WIDE, stamp.device_index),
    {SIP_RECORD_END, 0},
};

struct sip_bindings_value sip_bindings_read(const struct record *record)
{
    struct sip_bindings_value value;
    sip_record_unpack(binding_fields, record->value, &value);
    return value;
}

struct sip_bindings_entry *sip_bindings_of(const struct sip_registrar *registrar,
                                           struct span user)
{
    return hashmap_find(&registrar->users, user);
}

static void bindings_index(struct sip_registrar *registrar, struct record *record)
{
    if (record->data)
        return;
    struct sip_bindings_entry *entry = mem_zeroed(1, sizeof(*entry));
    entry->record = record;
    entry->registrar = registrar;
    entry->next = hashmap_set(&registrar->users, sip_bindings_read(record).user, entry);
    record->data = entry;
}

static void bindings_withdraw(const struct sip_registrar *registrar,
                              struct sip_bindings_entry *entry, bool is_moved)
{
    if (!entry->is_announced)
        return;
    entry->is_announced = false;
    registrar->observer.removed(entry->observer_data, is_moved, registrar->observer.arg);
}

/* is_own: this node reports the end of the binding. */
static void bindings_unindex(struct sip_registrar *registrar, struct record *record,
                             bool is_own)
{
    const struct span user = sip_bindings_read(record).user;
    struct sip_bindings_entry *entry = STEAL(record->data);
    struct sip_bindings_entry *first = hashmap_remove(&registrar->users, user);
    CHAIN_REMOVE(&first, entry, next);
    if (first)
        hashmap_set(&registrar->users, user, first);
    bindings_withdraw(registrar, entry, false);
    sip_device_release(entry);
    if (is_own)
        sip_device_unbound(entry);
    free(entry);
}

void sip_bindings_put(struct sip_registrar *registrar, struct span id,
                      const struct sip_bindings_value *value, uint32_t lifetime_s)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    sip_record_pack(binding_fields, value, &bytes);
    bindings_index(registrar, record_table_put(registrar->table, id, strbuf_span(&bytes),
                                               lifetime_s * 1000ULL));
}

void sip_bindings_remove(struct sip_registrar *registrar, struct record *record)
{
    bindings_unindex(registrar, record, true);
    record_table_remove(registrar->table, record);
}

void sip_bindings_announce(struct sip_registrar *registrar, struct record *record)
{
    const struct sip_registrar_events *observer = &registrar->observer;
    struct sip_bindings_entry *entry = record->data;
    if (!observer->added || !record_table_is_owner(registrar->table, record))
        return;
    if (entry->is_announced) {
        if (observer->refreshed)
            observer->refreshed(entry->observer_data, observer->arg);
        return;
    }
    const struct sip_bindings_value value = sip_bindings_read(record);
    const struct sip_registrar_binding binding = {.id = record->key,
                                                  .user = value.user,
                                                  .contact = value.contact,
                                                  .path = value.path,
                                                  .user_agent = value.user_agent,
                                                  .flow = value.flow,
                                                  .is_from_trunk = value.is_from_trunk,
                                                  .accepts_cpim = value.accepts_cpim};
    entry->is_announced = true;
    entry->observer_data = observer->added(&binding, observer->arg);
}

void sip_bindings_withdraw_all(struct sip_registrar *registrar)
{
    struct record *record = NULL;
    for (size_t at = 0; (record = record_table_next(registrar->table, &at));)
        bindings_withdraw(registrar, record->data, true);
}

static void bindings_changed(void *arg, struct record *record)
{
    struct sip_registrar *registrar = arg;
    bindings_index(registrar, record);
    bindings_withdraw(registrar, record->data, true);
    sip_device_release(record->data);
    if (registrar->registered)
        registrar->registered(registrar->context, record);
}

static void bindings_removed(void *arg, struct record *record, bool is_expired)
{
    struct sip_registrar *registrar = arg;
    bindings_unindex(registrar, record,
                     is_expired && registrar->table &&
                         record_table_is_owner(registrar->table, record));
}

static void bindings_adopted(void *arg, struct record *record)
{
    sip_device_adopted(record->data);
    sip_bindings_announce(arg, record);
}

void sip_bindings_open(struct sip_registrar *registrar)
{
    const struct record_table_config config = {.kind = RECORD_TABLE_SIP_REGISTRATIONS,
                                               .changed = bindings_changed,
                                               .removed = bindings_removed,
                                               .adopted = bindings_adopted,
                                               .arg = registrar};
    registrar->table = im_hub_open_table(registrar->context->hub, &config);
}

void sip_bindings_close(struct sip_registrar *registrar)
{
    struct record *record = NULL;
    sip_bindings_withdraw_all(registrar);
    for (size_t at = 0; (record = record_table_next(registrar->table, &at));) {
        sip_device_release(record->data);
        free(STEAL(record->data));
    }
    hashmap_done(&registrar->users);
    registrar->table = NULL;
}
