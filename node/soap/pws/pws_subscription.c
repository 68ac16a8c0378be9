/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_subscription.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "node/soap/pws/pws_callback.h"
#include "node/soap/pws/pws_endpoint.h"
#include "node/soap/pws/pws_presence.h"
#include "proto/http/http_params.h"

enum { PWS_SUBSCRIPTIONS_MAX = 200000, PWS_SUBSCRIPTIONS_PER_SESSION = 100 };

bool pws_subscription_is_orphan(const struct pws_entry *subscription)
{
    const Live__PwsRecord *v = subscription->value;
    return !pws_store_find_session(subscription->service, v->application, v->user,
                                   v->session_uid) ||
           !pws_store_find(subscription->service, PWS_ENDPOINT, v->endpoint, v->endpoint_uid);
}

/* The caller's subscription; otherwise ends the call and returns NULL. */
static struct pws_entry *pws_subscription_find(struct pws_call *call)
{
    struct pws_entry *e =
        pws_store_find(call->service, PWS_SUBSCRIPTION, call->request.id, NULL);
    if (e && strcmp(e->value->session_uid, call->session.uid) == 0)
        return e;
    pws_call_fail(call, e ? PWS_FOREIGN_SUBSCRIPTION : PWS_NO_SUBSCRIPTION, NULL);
    return NULL;
}

/* ---- Contacts --------------------------------------------------------------------------- */

/* Sorts by domain first, which keeps the record small. */
static int pws_subscription_compare(const void *left, const void *right)
{
    const struct span *a = left, *b = right;
    const int order =
        span_compare(span_from(*a, span_index(*a, '@')), span_from(*b, span_index(*b, '@')));
    return order ? order : span_compare(*a, *b);
}

/* Adds the request's contacts to the value's. Otherwise ends the call and returns false. */
static bool pws_subscription_add(struct pws_call *call, Live__PwsRecord *value)
{
    const size_t former = value->n_contacts, total = former + call->request.contact_count;
    const struct span *stored = pws_store_contacts(value, call->arena);
    struct span *all = arena_zeroed(call->arena, total * sizeof(*all));
    size_t count = 0;
    for (size_t i = 0; i < total; i++)
        all[i] = i < former ? stored[i] : call->request.contacts[i - former];
    qsort(all, total, sizeof(*all), pws_subscription_compare);
    for (size_t i = 0; i < total; i++)
        if (count == 0 || !span_equal(all[i], all[count - 1]))
            all[count++] = all[i];
    pws_store_set_contacts(value, all, count, call->arena);
    if (count > PWS_REQUEST_CONTACTS_MAX)
        pws_call_fail(call, PWS_CONTACT_COUNT, NULL);
    else if (live__pws_record__get_packed_size(value) > PWS_STORE_VALUE_MAX)
        pws_call_fail(call, PWS_CONTACT_COUNT, "The contacts' names take more than 256 KiB");
    else if (count > former && call->service->contact_count + (count - former) >
                                   call->service->settings.pws_contacts_max)
        pws_call_fail(call, PWS_CONTACTS_FULL, NULL);
    else
        return true;
    return false;
}

/* ---- subscribe -------------------------------------------------------------------------- */

static void pws_subscription_reply(struct pws_call *call)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    struct pws_entry *e =
        pws_store_find(call->service, PWS_SUBSCRIPTION, call->request.id, NULL);
    if (e) /* only now, so that no callback precedes the reply with its ID */
        pws_callback_update(e, call->request.contact_count > 0);
    if (call->request.is_soap) {
        pws_call_begin(call);
        xml_builder_leaf_number(&call->out, "subscriptionID", call->request.id);
    } else {
        strbuf_add_text(&path, "/users/");
        http_params_encode(&path, call->request.user);
        strbuf_printf(&path, "/subscriptions/%u", call->request.id);
        httpd_add_header(call->http, "location",
                         span_text(pws_call_url(call->http, path.data)));
    }
    pws_call_reply(call, 201);
}

/* Sets the request's endpoint and contacts. Otherwise ends the call and returns false. */
static bool pws_subscription_complete(struct pws_call *call, Live__PwsRecord *value)
{
    const uint32_t id = call->request.endpoint_id ? call->request.endpoint_id : value->endpoint;
    const struct pws_entry *endpoint = pws_endpoint_find(call, id);
    if (!endpoint)
        return false;
    value->endpoint = endpoint->id;
    value->endpoint_uid = endpoint->value->uid;
    return pws_subscription_add(call, value);
}

/* Runs again after each attempt, until no other node has taken the ID. */
static void pws_subscription_create(struct pws_call *call)
{
    struct pws_service *service = call->service;
    Live__PwsRecord value = LIVE__PWS_RECORD__INIT;
    const struct pws_entry *e =
        call->uid ? pws_store_find(service, PWS_SUBSCRIPTION, call->request.id, call->uid)
                  : NULL;
    if (e) {
        pws_callback_take_over(e);
        pws_call_replicate(call, pws_subscription_reply);
        return;
    }
    if (call->attempt_count++ == PWS_ENDPOINT_ID_ATTEMPTS) {
        pws_call_fail(call, PWS_SUBSCRIPTION_ID_ERROR, NULL);
        return;
    }
    call->uid = value.uid = pws_store_new_uid(call->arena);
    value.application = call->session.application;
    value.user = call->session.user;
    value.session_uid = call->session.uid;
    if (!pws_subscription_complete(call, &value))
        return;
    call->request.id = pws_store_free_id(service, PWS_SUBSCRIPTION);
    (void)pws_store_put(service, PWS_SUBSCRIPTION, call->request.id, &value,
                        call->request.expiry_s * UINT64_C(1000));
    pws_call_replicate(call, pws_subscription_create);
}

static void pws_subscription_change(struct pws_call *call)
{
    const struct pws_entry *e = pws_subscription_find(call);
    if (!e)
        return;
    Live__PwsRecord value = *e->value;
    const uint64_t lifetime_ms =
        call->request.expiry_s ? call->request.expiry_s * UINT64_C(1000) : pws_store_left_ms(e);
    if (!pws_subscription_complete(call, &value))
        return;
    pws_callback_take_over(
        pws_store_put(call->service, PWS_SUBSCRIPTION, e->id, &value, lifetime_ms));
    pws_call_replicate(call, pws_subscription_reply);
}

void pws_subscription_subscribe(struct pws_call *call)
{
    size_t count = 0;
    for (const struct pws_entry *e =
             hashmap_find(&call->service->children, span_text(call->session.uid));
         e; e = e->next)
        count++;
    if (call->request.id)
        pws_subscription_change(call);
    else if (count >= PWS_SUBSCRIPTIONS_PER_SESSION ||
             call->service->subscription_count >= PWS_SUBSCRIPTIONS_MAX)
        pws_call_fail(call, PWS_SUBSCRIPTIONS_FULL, NULL);
    else
        pws_subscription_create(call);
}

/* ---- unsubscribe, getSubscribedPresence ------------------------------------------------- */

void pws_subscription_unsubscribe(struct pws_call *call)
{
    struct pws_entry *e = pws_subscription_find(call);
    struct pws_request *request = &call->request;
    if (!e)
        return;
    Live__PwsRecord value = *e->value;
    struct span *contacts = pws_store_contacts(&value, call->arena);
    bool *is_removed = arena_zeroed(call->arena, value.n_contacts * sizeof(*is_removed));
    size_t count = 0;
    for (size_t i = 0; i < request->contact_count; i++) {
        const struct span *found = bsearch(&request->contacts[i], contacts, value.n_contacts,
                                           sizeof(*contacts), pws_subscription_compare);
        if (!found) {
            pws_call_fail(call, PWS_NOT_SUBSCRIBED, NULL);
            return;
        }
        is_removed[found - contacts] = true;
    }
    for (size_t i = 0; request->contact_count > 0 && i < value.n_contacts; i++)
        if (!is_removed[i])
            contacts[count++] = contacts[i];
    pws_store_set_contacts(&value, contacts, count, call->arena);
    if (count == 0)
        pws_store_remove(e);
    else
        pws_callback_update(
            pws_store_put(call->service, PWS_SUBSCRIPTION, e->id, &value, pws_store_left_ms(e)),
            false);
    pws_call_replicate(call, pws_call_done);
}

static void pws_subscription_fetch_again(struct wheel_timer *timer, void *call)
{
    (void)timer;
    pws_subscription_fetch(call);
}

void pws_subscription_fetch(struct pws_call *call)
{
    struct loop *loop = call->service->web.loop;
    struct pws_entry *e = pws_subscription_find(call);
    const struct pws_contact *contact = NULL;
    if (!e)
        return;
    if (!e->watch)
        pws_callback_watch(e, false);
    if (e->watch->unknown_count > 0) { /* the workers have yet to report */
        call->timer =
            (struct wheel_timer){.expired = pws_subscription_fetch_again, .arg = call};
        loop_timer_after(loop, &call->timer, WHEEL_GRAIN_MS);
        return;
    }
    if (!pws_callback_is_notifier(e) && call->attempt_count++ == 0) {
        pws_callback_take_over(e);
        e->is_announced = true; /* this fetch is about to get the changes */
        pws_call_replicate(call, pws_subscription_fetch);
        return;
    }
    pws_presence_begin_list(call, e->watch->changed_count);
    for (size_t position = 0; (contact = pws_watch_take(e->watch, &position));)
        pws_presence_write(call, contact);
    pws_callback_fetched(e);
    pws_call_reply(call, 200);
}
