/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/config/setting_history.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/macros.h"

#define HISTORY_RETIRED(name, harm)                                                            \
    {name, "false", "true", SETTING_HISTORY_RETIRED, .risk = (harm)}

static const struct setting_history history_rows[] = {
    {"password.length_min", "0", "8", SETTING_HISTORY_CHANGED, .order = SETTING_HISTORY_SMALLER,
     .finding = "passwords.length",
     .risk = "a user's password may have fewer than 8 characters"},
    {"password.admin_length_min", "0", "15", SETTING_HISTORY_CHANGED,
     .order = SETTING_HISTORY_SMALLER, .finding = "passwords.admin_length",
     .risk = "an administrator's password may have fewer than 15 characters"},
    {"password.reject_name", "false", "true", SETTING_HISTORY_CHANGED,
     .finding = "passwords.name", .risk = "a password may contain the user's name"},
    {"password.reject_common", "false", "true", SETTING_HISTORY_CHANGED,
     .finding = "passwords.common", .risk = "a password may be one of the most common ones"},
    {"auth.home_lookups_max", "0", "200", SETTING_HISTORY_CHANGED,
     .order = SETTING_HISTORY_ZERO, .finding = "security.homes",
     .risk = "anybody can guess which addresses belong to users of peer clusters"},
    {"uds.require_authentication", "false", "true", SETTING_HISTORY_CHANGED,
     .finding = "security.directory",
     .risk = "UDS lists users and their numbers without a login"},
    {"messages.sender_per_minute", "0", "600", SETTING_HISTORY_CHANGED,
     .order = SETTING_HISTORY_ZERO, .finding = "security.senders",
     .risk = "a sender token can fill inboxes without a limit"},
    {"directory.override_vcard", "false", "true", SETTING_HISTORY_CHANGED,
     .finding = "security.vcard",
     .risk = "a user's vCard can replace the name and mail address of the directory"},
    {"sip.call_expires_max", "0s", "5m", SETTING_HISTORY_CHANGED, .order = SETTING_HISTORY_ZERO,
     .finding = "recommended.lost_calls",
     .risk = "a call that a failed PBX has lost can show for hours"},
    {"sip.connection_expires_max", "0s", "90s", SETTING_HISTORY_CHANGED,
     .order = SETTING_HISTORY_ZERO, .finding = "recommended.softphones",
     .risk = "a softphone can be unreachable for an hour after its node restarts",
     .is_for_im = true},
    {"deletion.grace_days", "0", "7", SETTING_HISTORY_CHANGED, .order = SETTING_HISTORY_ZERO,
     .finding = "recommended.grace",
     .risk = "a mistyped retention or a wrong removal cannot be undone"},
    {"upload.keep_days", "30", "0", SETTING_HISTORY_CHANGED, .finding = NULL},
    {"presence.temporary", "false", "true", SETTING_HISTORY_KEPT,
     .finding = "recommended.presence",
     .risk = "search results and rooms lack the presence of colleagues who are not contacts",
     .is_for_im = true},
    {"roster.auto_accept", "false", "true", SETTING_HISTORY_KEPT,
     .finding = "recommended.approval",
     .risk = "a colleague appears offline until the colleague approves a request",
     .is_for_im = true},
    {"rooms.default_non_anonymous", "false", "true", SETTING_HISTORY_KEPT,
     .finding = "recommended.room_names",
     .risk = "a new room shows nicknames, often user IDs, in place of names",
     .is_for_im = true},

    HISTORY_RETIRED("admin.end_leaver_credentials", "a leaver's API tokens would stay valid"),
    HISTORY_RETIRED("admin.new_destination_needs_secret",
                    "a mistyped host would get a stored secret"),
    HISTORY_RETIRED("directory.lock_synced_fields", "the next LDAP sync would undo an edit"),
    HISTORY_RETIRED("failover.hand_over_vote",
                    "a pair would lose its quorum in a planned stop"),
    HISTORY_RETIRED("failover.refuse_connections", "clients would return to a drained node"),
    HISTORY_RETIRED("oauth.follow_ldap_password",
                    "a refresh token would outlast a new password"),
    HISTORY_RETIRED("presence.show_out_of_office",
                    "a user who is out of office would appear available"),
    HISTORY_RETIRED("pws.cisco_soap", "clients made from Cisco's WSDL would fail"),
    HISTORY_RETIRED("rooms.open_unconfigured", "a room that Dino creates would stay locked"),
    HISTORY_RETIRED("rooms.team_members_only", "a team's room would be open to everybody"),
    HISTORY_RETIRED("sip.call_details_for_trunks_only", "any phone would learn who calls whom"),
    HISTORY_RETIRED("upload.follow_message", "a retracted file would still be served"),
    HISTORY_RETIRED("xmpp.client_ping",
                    "a client would miss messages when its connection breaks"),
    HISTORY_RETIRED("xmpp.component_ping",
                    "a component would lose messages when its connection breaks"),
};

static const struct {
    const char *stored, *present;
} history_names[] = {
    {"calls.credential_life", "calls.turn_credential_lifetime"},
    {"rooms.made_max", "rooms.created_per_user_max"},
    {"xmpp.reach", "xmpp.recipients_per_second"},
    {"xmpp.silence", "xmpp.ping_after_idle"},
    {"xmpp.work", "xmpp.cpu_ms_per_second"},
};

const struct setting_history *setting_history_at(size_t n)
{
    return n < COUNT_OF(history_rows) ? &history_rows[n] : NULL;
}

const struct setting_history *setting_history_find(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(history_rows); i++)
        if (strcmp(history_rows[i].name, name) == 0)
            return &history_rows[i];
    return NULL;
}

const struct setting_history *setting_history_retired(const char *name)
{
    const struct setting_history *row = setting_history_find(name);

    return row && row->change == SETTING_HISTORY_RETIRED ? row : NULL;
}

bool setting_history_is_weaker(const struct setting_history *row, const char *value)
{
    switch (row->order) {
    case SETTING_HISTORY_SMALLER:
        return strtoul(value, NULL, 10) < strtoul(row->present, NULL, 10);
    case SETTING_HISTORY_ZERO:
        return strtoul(value, NULL, 10) == 0;
    case SETTING_HISTORY_ANY_OTHER:
        break;
    }
    return strcmp(value, row->present) != 0;
}

bool setting_history_is_of(const struct setting_history *row, const char *family)
{
    const size_t size = strlen(family);

    return row->finding && strncmp(row->finding, family, size) == 0 &&
           row->finding[size] == '.';
}

const char *setting_history_stored_name(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(history_names); i++)
        if (strcmp(name, history_names[i].present) == 0)
            return history_names[i].stored;
    return name;
}

struct span setting_history_present_name(struct span stored)
{
    for (size_t i = 0; i < COUNT_OF(history_names); i++)
        if (span_is(stored, history_names[i].stored))
            return span_text(history_names[i].present);
    return stored;
}
