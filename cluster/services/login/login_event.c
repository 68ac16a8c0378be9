/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/login/login_event.h"

#include <arpa/inet.h>

#include "base/event/rwlock.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/capture/capture_tap.h"
#include "replication/read/read_identity.h"

static const uint64_t event_quiet_us = UINT64_C(3600) * 1000000;

static const char *const event_protocols[] = {
    [LOGIN_EVENT_XMPP] = "xmpp",
    [LOGIN_EVENT_WEBSOCKET] = "websocket",
    [LOGIN_EVENT_BOSH] = "bosh",
    [LOGIN_EVENT_COMPONENT] = "component",
    [LOGIN_EVENT_EPASSOAP] = "epassoap",
    [LOGIN_EVENT_PWS] = "pws",
    [LOGIN_EVENT_SSO] = "sso",
    [LOGIN_EVENT_CONSOLE] = "console",
    [LOGIN_EVENT_SIP] = "sip",
    [LOGIN_EVENT_UDS] = "uds",
    [LOGIN_EVENT_AXL] = "axl",
    [LOGIN_EVENT_OAUTH] = "oauth",
    [LOGIN_EVENT_REMOTE_ACCESS] = "remote-access",
    [LOGIN_EVENT_API] = "api",
};

static struct {
    struct rwlock lock;
    struct login_record record;
    const struct statedb_view *view;
} events = {.lock = RWLOCK_INITIALIZER};

char *login_event_address_text(const uint8_t address[CIDR_ADDRESS_SIZE],
                               char ret_text[LOGIN_EVENT_ADDRESS_SIZE])
{
    enum { IPV4_AT = 12 };
    struct in6_addr ip;
    memcpy(&ip, address, sizeof(ip));
    ret_text[0] = '\0';
    if (IN6_IS_ADDR_V4MAPPED(&ip))
        (void)inet_ntop(AF_INET, address + IPV4_AT, ret_text, LOGIN_EVENT_ADDRESS_SIZE);
    else if (!IN6_IS_ADDR_UNSPECIFIED(&ip))
        (void)inet_ntop(AF_INET6, address, ret_text, LOGIN_EVENT_ADDRESS_SIZE);
    return ret_text;
}

static void event_log(const struct login_event *event, const struct login_record_entry *entry)
{
    const struct login_reason_row *reason = login_reason_row(event->reason);
    const char *sentence = event->reason ? "sign_in: refused" : "sign_in: signed in";
    /* These need an operator; the other failures are the clients'. */
    const bool is_outage = event->reason == LOGIN_REASON_LDAP_UNAVAILABLE ||
                           event->reason == LOGIN_REASON_UNAVAILABLE;
    const enum log_level level = is_outage ? LOG_LEVEL_WARN : LOG_LEVEL_INFO;
    char address[LOGIN_EVENT_ADDRESS_SIZE];

    if (!log_is_on(level, sentence))
        return;
    log_line(level, sentence,
             (const struct log_field[]){
                 LOG_STR("protocol", entry->protocol),
                 LOG_STR("address", login_event_address_text(entry->address, address)),
                 LOG_STR("reason", reason->code),
                 LOG_STR("user", entry->account[0] ? entry->account : entry->name),
                 LOG_STR("name", entry->name), LOG_STR("mechanism", event->mechanism),
                 LOG_STR("why", event->why && event->reason ? event->why : reason->text),
                 LOG_STR("condition", event->condition), LOG_STR("tls", event->tls), LOG_END});
}

static bool event_is_about_client(enum login_reason reason)
{
    return reason == LOGIN_REASON_UNKNOWN_CLIENT || reason == LOGIN_REASON_REDIRECT_URI;
}

static void event_capture(const struct login_record_entry *entry)
{
    CLEANUP(strbuf_done) struct strbuf fix = {0};
    const struct login_reason_row *reason = login_reason_row(entry->reason);

    strbuf_add_text(&fix, reason->advice);
    if (event_is_about_client(entry->reason))
        strbuf_printf(&fix, " It has sent: %s", entry->name);
    capture_tap_login(&(struct capture_tap_login){entry->address, entry->protocol,
                                                  entry->mechanism, entry->name, entry->account,
                                                  reason->code, strbuf_span(&fix).ptr});
}

void login_event_use_store(const struct statedb_view *view)
{
    events.view = view;
}

void login_event_report(const struct login_event *event)
{
    CLEANUP(arena_done) struct arena arena = {0};
    char *id = NULL;
    char name[LOGIN_RECORD_CLIENT_MAX + 1] = "";
    const size_t name_max =
        event_is_about_client(event->reason) ? LOGIN_RECORD_CLIENT_MAX : LOGIN_RECORD_NAME_MAX;
    if (event->protocol == LOGIN_EVENT_NONE)
        return;
    struct login_record_entry entry = {.reason = event->reason,
                                       .protocol = event_protocols[event->protocol],
                                       .mechanism = event->mechanism ? event->mechanism : "",
                                       .name = name,
                                       .account = event->account ? event->account : ""};
    const bool is_routine = !event->reason && event->protocol >= LOGIN_EVENT_SIP;

    if (event->name.size)
        memcpy(name, event->name.ptr, span_first(event->name, name_max).size);
    utf8_repair(name);
    if (event->peer)
        cidr_address(event->peer, entry.address);
    if (events.view && strchr(entry.account, '@') &&
        read_identity(events.view, span_text(entry.account), &arena, &id) == 1)
        entry.account_id = id;
    rwlock_write(&events.lock);
    entry.time_us = wallclock_us();
    const bool is_due =
        login_record_add(&events.record, &entry, is_routine ? event_quiet_us : 0);
    rwlock_leave(&events.lock);
    if (is_due)
        event_log(event, &entry);
    if (capture_tap_is_on())
        event_capture(&entry);
}

void login_event_report_as(const struct login_event *event, enum login_reason reason)
{
    struct login_event copy = *event;
    copy.reason = reason;
    copy.why = NULL;
    login_event_report(&copy);
}

size_t login_event_find(const struct login_record_query *query, struct arena *arena,
                        struct login_record_entry **ret_entries)
{
    rwlock_read(&events.lock);
    const size_t count = login_record_find(&events.record, query, arena, ret_entries);
    rwlock_leave(&events.lock);
    return count;
}
