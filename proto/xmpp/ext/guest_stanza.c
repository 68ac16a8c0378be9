/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/guest_stanza.h"

#include "base/util/decimal.h"
#include "base/util/macros.h"
#include "base/util/utc_time.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_time.h"

enum { GUEST_FORM_DAYS_MAX = 36500 }; /* the settings have a lower limit */

static const struct {
    const char *name, *attribute;
} guest_requests[] = {
    [GUEST_STANZA_LIST] = {"guests", NULL},          [GUEST_STANZA_STATUS] = {"status", NULL},
    [GUEST_STANZA_CREATE] = {"invite", "note"},      [GUEST_STANZA_REVOKE] = {"revoke", "id"},
    [GUEST_STANZA_ACCEPT] = {"accept", "secret"},    [GUEST_STANZA_EXTEND] = {"extend", "jid"},
    [GUEST_STANZA_TAKE_OVER] = {"take-over", "jid"}, [GUEST_STANZA_END] = {"end", "jid"},
};

static const char *guest_take_text(struct span text, const char *name, struct arena *arena,
                                   struct guest_stanza *request)
{
    struct address address;

    if (text.size == 0)
        return request->kind == GUEST_STANZA_CREATE
                   ? NULL
                   : arena_printf(arena, "The attribute %s is missing", name);
    if (text.size > GUEST_STANZA_TEXT_MAX)
        return arena_printf(arena, "The %s is too long", name);
    if (request->kind >= GUEST_STANZA_EXTEND) {
        if (address_parse_in(text, arena, &address) < 0 || !address_is_bare(&address))
            return "The jid must be a guest's bare address";
        text = address_bare(&address);
    }
    request->text = arena_text(arena, text);
    return NULL;
}

const char *guest_stanza_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                               struct guest_stanza *ret_request)
{
    const struct span until = xml_node_attr(payload, "until");
    size_t kind = 0;

    while (kind < COUNT_OF(guest_requests) &&
           !xml_node_is(payload, guest_requests[kind].name, XMPP_NS_GUEST))
        kind++;
    if (kind == COUNT_OF(guest_requests))
        return "There is no such request";
    const char *attribute = guest_requests[kind].attribute;
    *ret_request = (struct guest_stanza){.kind = (enum guest_stanza_kind)kind, .text = ""};
    if (is_set != (attribute != NULL))
        return is_set ? "This request must be of type get" : "This request must be of type set";
    if (!span_is_none(until) &&
        (xmpp_time_parse(until, &ret_request->until_us) < 0 || ret_request->until_us == 0))
        return "The attribute until must be a time such as 2027-03-01T00:00:00Z";
    return attribute ? guest_take_text(xml_node_attr(payload, attribute), attribute, arena,
                                       ret_request)
                     : NULL;
}

struct xml_node *guest_stanza_form(struct arena *arena, unsigned default_days)
{
    struct xml_node *form = dataform_new(arena, "form", GUEST_STANZA_INVITE);

    xml_node_set(arena, dataform_add_field(arena, form, "note", "text-single", SPAN_NONE),
                 "label", SPAN("Who is it for?"));
    xml_node_set(arena,
                 dataform_add_field(arena, form, "days", "text-single",
                                    decimal_text(arena, default_days)),
                 "label", SPAN("Days of access"));
    return form;
}

const char *guest_stanza_parse_form(const struct xml_node *form, uint64_t now_us,
                                    struct arena *arena, struct guest_stanza *ret_request)
{
    const struct span text = dataform_value(dataform_field(form, "days"), arena);
    uint64_t days = 0;

    if (text.size && (decimal_u64(text, &days) < 0 || days == 0 || days > GUEST_FORM_DAYS_MAX))
        return "The days must be a number from 1 to the longest access that is allowed";
    *ret_request =
        (struct guest_stanza){.kind = GUEST_STANZA_CREATE,
                              .text = "",
                              .until_us = days ? now_us + (days * UTC_TIME_DAY_US) : 0};
    return guest_take_text(dataform_value(dataform_field(form, "note"), arena), "note", arena,
                           ret_request);
}
