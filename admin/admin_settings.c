/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_settings.h"

#include "replication/read.h"

static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

#define CONTACT(which, name, whom)                                                             \
    SETTINGS_TEXT(struct admin_settings, contacts[ADMIN_SETTINGS_CONTACT_##which], name, "",   \
                  "Addresses of " whom ", as URIs (mailto:, xmpp:, https:), separated by "     \
                  "spaces or commas; clients show them.")
static const char *const searchers[] = {"all", "admins", "nobody", NULL};

static const char *const creators[] = {"all", "admins", NULL};

static const char *const address_schemes[] = {"user-id", "directory-uri", NULL};

static const struct settings_key keys[] = {
    SETTINGS_DURATION(struct admin_settings, resume_window_ms, "xmpp.resume_window", "5m",
                      "30s", "1h", "How long a client that lost its connection can resume."),
    SETTINGS_SIZE(struct admin_settings, stanza_max, "xmpp.stanza_max", "256KiB", "10000",
                  "1MiB", "Largest stanza of a client that has signed in."),
    SETTINGS_SIZE(struct admin_settings, stanza_max_unauthenticated,
                  "xmpp.stanza_max_unauthenticated", "10000", "10000", "64KiB",
                  "Largest stanza before sign-in."),
    SETTINGS_SIZE(struct admin_settings, rate, "xmpp.rate", "64KiB", "1KiB", "1GiB",
                  "Bytes a second that a client may send for long; then it is read slower."),
    SETTINGS_SIZE(struct admin_settings, burst, "xmpp.burst", "1MiB", "64KiB", "1GiB",
                  "Bytes that a client may send at once before xmpp.rate holds."),
    SETTINGS_DURATION(struct admin_settings, silence_ms, "xmpp.silence", "10m", "10s", "1d",
                      "Silence after which a client is asked for a sign of life."),
    SETTINGS_DURATION(struct admin_settings, answer_ms, "xmpp.answer_within", "1m", "10s",
                      "10m",
                      "How long a client may take to acknowledge what it was sent; then its "
                      "connection counts as lost."),
    SETTINGS_SIZE(struct admin_settings, unread_max, "xmpp.unread_max", "4MiB", "2MiB",
                  "256MiB",
                  "Bytes that may wait for a client that does not read, those of rooms apart; "
                  "then its connection ends, and next its session."),
    SETTINGS_U32(struct admin_settings, unread_stanzas, "xmpp.unread_stanzas", "5000", "500",
                 "1000000",
                 "Stanzas that may wait for it: presence, answers, events. Messages wait in "
                 "the inbox."),
    SETTINGS_SIZE(struct admin_settings, component_rate, "xmpp.component_rate", "1MiB", "1KiB",
                  "128MiB",
                  "Bytes a second that an external component may send for long; then it is "
                  "read slower."),
    SETTINGS_DURATION(struct admin_settings, bosh_wait_ms, "xmpp.bosh_wait", "1m", "5s", "10m",
                      "How long a web page's request is held while there is nothing to say "
                      "(BOSH): less than proxies in between allow."),
    SETTINGS_U32(
        struct admin_settings, reach, "xmpp.reach", "5000", "100", "10000000",
        "People a second whom a client may tell something for long, in rooms or by its "
        "presence; then it is read slower."),
    SETTINGS_U32(
        struct admin_settings, work_ms, "xmpp.work", "250", "10", "1000",
        "Milliseconds of a processor's second that a client may take for long, with searches "
        "and the like; then it is read slower."),
    SETTINGS_U32(struct admin_settings, resources_max, "xmpp.resources_max", "20", "1", "1000",
                 "Sessions of one user; over it the oldest ends."),
    SETTINGS_U32(struct admin_settings, roster_max, "roster.max", "2000", "1", "100000",
                 "Contacts of one user."),
    SETTINGS_BOOL(struct admin_settings, roster_auto_accept, "roster.auto_accept", "false",
                  "Whether users see each other's presence without asking."),
    SETTINGS_U32(struct admin_settings, block_max, "block.max", "1000", "1", "100000",
                 "Addresses that one user may block."),
    SETTINGS_U32(struct admin_settings, inbox_max, "inbox.max", "10000", "1", "1000000",
                 "Messages that may wait for one user."),
    SETTINGS_DURATION(struct admin_settings, unreached_ms, "inbox.unreached_after", "10s", "1s",
                      "10m",
                      "A message that no client has acknowledged by then counts as unreached."),
    SETTINGS_U32(struct admin_settings, item_nodes_max, "pep.nodes_max", "256", "8", "10000",
                 "Nodes that one user may publish to: avatar, bookmarks, device list, ..."),
    SETTINGS_U32(struct admin_settings, items_max, "pep.items_max", "1000", "1", "100000",
                 "Items kept in one node; the oldest go."),
    SETTINGS_SIZE(struct admin_settings, items_size_max, "pep.size_max", "16MiB", "256KiB",
                  "1GiB",
                  "Bytes of all that one user has published, vCard and private data "
                  "included."),
    SETTINGS_BOOL(struct admin_settings, has_rooms, "rooms.enabled", "true",
                  "Whether users can meet in rooms."),
    SETTINGS_CHOICE(struct admin_settings, rooms_create, "rooms.create", "all", creators,
                    "Who may make rooms; admins do it with `room add`."),
    SETTINGS_U32(struct admin_settings, rooms_max, "rooms.count_max", "10000", "1", "1000000",
                 "Rooms of the cluster; administrators may make more."),
    SETTINGS_U32(struct admin_settings, rooms_made_max, "rooms.made_max", "100", "1", "1000000",
                 "Rooms that one user may have made and that are still there."),
    SETTINGS_U32(struct admin_settings, rooms_occupants_max, "rooms.occupants_max", "1000", "2",
                 "100000", "Sessions in one room; its owners can set less."),
    SETTINGS_U32(struct admin_settings, rooms_entered_max, "rooms.per_user_max", "200", "1",
                 "10000", "Rooms that one session of a user may be in."),
    SETTINGS_U32(struct admin_settings, rooms_history_max, "rooms.history_max", "50", "0",
                 "1000", "Messages that somebody who enters a room is shown."),
    SETTINGS_SIZE(struct admin_settings, upload_max, "upload.max", "50MiB", "0", "10GiB",
                  "Largest file that a user may upload; 0: none may be."),
    SETTINGS_SIZE(struct admin_settings, upload_day_max, "upload.day_max", "1GiB", "0",
                  "1024GiB", "Bytes that one user may upload on a day (UTC)."),
    SETTINGS_U32(struct admin_settings, upload_keep_days, "upload.keep_days", "30", "0",
                 "36500", "Days an uploaded file stays; 0 keeps it for ever."),
    SETTINGS_TEXT(struct admin_settings, upload_url, "upload.url", "",
                  "Where clients reach the files, if not at https://upload.DOMAIN:5443: the "
                  "address of a web server that passes /upload/ on."),
    SETTINGS_U32(struct admin_settings, archive_days, "archive.days", "0", "0", "36500",
                 "Days a message stays in the archives; 0 keeps it for ever."),
    SETTINGS_BOOL(
        struct admin_settings, has_archive, "archive.enabled", "true",
        "Whether messages are archived; `archive keep` says otherwise for users and teams."),
    SETTINGS_BOOL(struct admin_settings, has_messages, "messages.enabled", "true",
                  "Whether users may send messages at all, or see presence alone."),
    SETTINGS_BOOL(struct admin_settings, has_offline, "messages.offline", "true",
                  "Whether messages wait for who is not there; else they come back."),
    SETTINGS_CHOICE(struct admin_settings, search_allowed, "search.allowed", "all", searchers,
                    "Who may search for users by name."),
    SETTINGS_U32(struct admin_settings, search_results_max, "search.results_max", "100", "1",
                 "1000", "Users that one search finds."),
    SETTINGS_BOOL(struct admin_settings, has_registration, "registration.enabled", "false",
                  "Whether strangers may make accounts from their clients."),
    SETTINGS_BOOL(struct admin_settings, has_removal, "registration.removal", "false",
                  "Whether users may remove their own accounts from their clients."),
    SETTINGS_U32(struct admin_settings, registrations_max, "registration.per_hour", "3", "1",
                 "10000", "Accounts that one address may make in an hour, on each node."),
    SETTINGS_TEXT(struct admin_settings, registration_reserved, "registration.reserved",
                  "abuse admin administrator hostmaster info postmaster root security support "
                  "webmaster",
                  "Names that strangers cannot take, separated by spaces."),
    SETTINGS_U32(struct admin_settings, auth_iterations, "auth.iterations", "10000", "4096",
                 "1000000", "PBKDF2 rounds of passwords set from now on."),
    SETTINGS_BOOL(struct admin_settings, auth_plain, "auth.plain", "true",
                  "Whether clients may sign in with PLAIN, inside TLS."),
    SETTINGS_U32(struct admin_settings, auth_token_days, "auth.token_days", "30", "0", "365",
                 "Days a client may be away and sign in without its password; 0: never."),
    SETTINGS_TEXT(
        struct admin_settings, auth_trusted_networks, "auth.trusted_networks", "",
        "Networks behind one address (NAT, balancers), free of the limits per address; "
        "separated by spaces or commas."),
    SETTINGS_CHOICE(struct admin_settings, log_level, "log.level", "info", levels,
                    "What every node logs unless `log set` said otherwise."),
    CONTACT(ABUSE, "contact.abuse", "who hears of abuse"),
    CONTACT(ADMIN, "contact.admin", "the administrators"),
    CONTACT(FEEDBACK, "contact.feedback", "who wants to know what users think"),
    CONTACT(SALES, "contact.sales", "who sells the service"),
    CONTACT(SECURITY, "contact.security", "who hears of security faults"),
    CONTACT(STATUS, "contact.status", "pages that tell whether the service works"),
    CONTACT(SUPPORT, "contact.support", "who helps users"),
    SETTINGS_TEXT(struct admin_settings, calls_services, "calls.services", "",
                  "STUN and TURN servers that clients use for calls, as URIs: "
                  "stun:192.0.2.1 turn:turn.example:3478?transport=udp turns:turn.example"),
    SETTINGS_SECRET(struct admin_settings, calls_secret, "calls.secret",
                    "Secret that the TURN servers know, too (coturn: static-auth-secret): "
                    "clients get credentials made of it."),
    SETTINGS_DURATION(struct admin_settings, calls_credential_life_ms, "calls.credential_life",
                      "12h", "5m", "7d", "How long such credentials are good."),
    SETTINGS_TEXT(
        struct admin_settings, cluster_id, "cluster.id", "StandAloneCluster",
        "The name of this cluster in AXL and UDS (the enterprise parameter ClusterID)."),
    SETTINGS_CHOICE(struct admin_settings, im_address_scheme, "directory.im_address_scheme",
                    "user-id", address_schemes,
                    "The IM address of a new user: user ID at the default domain, or the "
                    "directory URI."),
    SETTINGS_TEXT(struct admin_settings, dns_servers, "dns.servers", "",
                  "The DNS servers that `check` asks, as ADDRESS[:PORT] separated by commas; "
                  "empty: the system's."),
    SETTINGS_BOOL(struct admin_settings, oauth_enabled, "oauth.enabled", "false",
                  "Whether this cluster issues OAuth tokens (OAuth with Refresh Login Flow)."),
    SETTINGS_DURATION(struct admin_settings, oauth_access_token_ms,
                      "oauth.access_token_lifetime", "1h", "1s", "1d",
                      "How long an access token is valid."),
    SETTINGS_DURATION(struct admin_settings, oauth_refresh_token_ms,
                      "oauth.refresh_token_lifetime", "60d", "1s", "90d",
                      "How long a refresh token is valid."),
    SETTINGS_DURATION(struct admin_settings, soap_session_ms, "soap.session_lifetime", "1d",
                      "1s", "30d", "How long the session key of a SOAP login is valid."),
    SETTINGS_BOOL(struct admin_settings, uds_requires_authentication,
                  "uds.require_authentication", "false",
                  "Whether the UDS user search needs a login."),
};

const struct settings_table admin_settings_table = {
    .keys = keys,
    .key_count = sizeof(keys) / sizeof(keys[0]),
};

void admin_settings_reset(struct admin_settings *s)
{
    *s = (struct admin_settings){0};
    settings_reset(&admin_settings_table, s);
}

static bool admin_settings_row(struct span name, const Store__SettingRow *row, void *arg)
{
    struct strbuf why = {0};
    (void)settings_set(&admin_settings_table, arg, name, span_text(row->value), &why);
    strbuf_done(&why);
    return true;
}

enum log_level admin_settings_log_level(const struct statedb_view *view,
                                        enum log_level standard)
{
    Store__SettingRow *row = NULL;
    enum log_level level = standard;
    if (read_setting(view, "log.level", &row) == 1)
        (void)log_level_parse(span_text(row->value), &level);
    if (row)
        store__setting_row__free_unpacked(row, NULL);
    return level;
}

int admin_settings_load(struct admin_settings *s, const struct statedb_view *view)
{
    admin_settings_reset(s);
    return read_settings(view, admin_settings_row, s);
}
