/* SPDX-License-Identifier: Apache-2.0 */
/* The settings that `presencectl setup` gives a new cluster, and about which `check` has notes.
 * A setting's own default stays as it was released, so that an upgrade changes no behaviour.
 * A better value gets a row here. docs/generate_reference.py copies each row into the manual,
 * with the comment above the row as its effect.
 */
#pragma once

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/macros.h"

#define SETUP_VALUES_ADMIN_LENGTH "15"
/* The family of checks whose notes `check --strict` accepts. */
#define SETUP_VALUES_RECOMMENDED_FAMILY "recommended"

struct setup_value {
    const char *setting, *value;
    const char *check; /* the ID of the finding */
    const char *risk;  /* of a weaker or different value */
    bool is_limit;     /* only 0, which turns it off, is weaker */
    bool is_minimum;   /* only a smaller number is weaker */
    bool is_for_im;    /* a telephony cluster gets no note */
};

static const struct setup_value setup_values_secure_rows[] = {
    /* The minimum length in the [password policy](../operate/directory.md#password-policy)
     */
    {.setting = "password.length_min",
     "8",
     "passwords.length",
     "a user's password may have fewer than 8 characters",
     .is_minimum = true},
    /* The minimum length for users with a role */
    {.setting = "password.admin_length_min",
     SETUP_VALUES_ADMIN_LENGTH,
     "passwords.admin_length",
     "an administrator's password may have fewer than " SETUP_VALUES_ADMIN_LENGTH " characters",
     .is_minimum = true},
    /* A password must not contain the user's name */
    {.setting = "password.reject_name",
     "true",
     "passwords.name",
     "a password may contain the user's name"},
    /* A password must not be a common one */
    {.setting = "password.reject_common",
     "true",
     "passwords.common",
     "a password may be one of the most common ones"},
    /* One IP address cannot [find the homes](../reference/protocol/sasl.md#throttling) of many
     * users */
    {.setting = "auth.home_lookups_max",
     "200",
     "security.homes",
     "anybody can find out which addresses belong to users of peer clusters",
     .is_limit = true},
    /* Searching for this cluster's users needs a login, even at peer clusters */
    {.setting = "uds.require_authentication",
     "true",
     "security.directory",
     "UDS lists users and their numbers without a login"},
    /* A [stored secret](../../SECURITY.md#secrets-at-rest) is sent to a new server only if
     * you enter the secret again */
    {.setting = "admin.new_destination_needs_secret",
     "true",
     "security.destinations",
     "an administrator can have a stored secret sent to a new server"},
    /* The [API tokens and
     * certificates](../operate/administration.md#when-an-administrator-leaves) that a user has
     * made end when the user is disabled or removed */
    {.setting = "admin.end_leaver_credentials",
     "true",
     "security.leavers",
     "the API tokens and certificates that a leaver has made stay valid"},
    /* [Rate limit for API tokens that send
     * messages](../operate/messages.md#from-a-monitoring-system) */
    {.setting = "messages.sender_per_minute",
     "600",
     "security.senders",
     "a sender token can fill inboxes without a limit",
     .is_limit = true},
    /* Only an LDAP sync changes the fields that come from LDAP */
    {.setting = "directory.lock_synced_fields",
     "true",
     "security.synced_fields",
     "an operator can change the fields that come from LDAP"},
    /* Users cannot override their directory names in their vCards */
    {.setting = "directory.override_vcard",
     "true",
     "security.vcard",
     "a user's vCard can replace the name and mail address of the directory"},
    /* A new LDAP password [revokes the user's refresh
     * tokens](../reference/protocol/oauth-protocol.md#the-ldap-directory) */
    {.setting = "oauth.follow_ldap_password",
     "true",
     "security.refresh",
     "a refresh token outlasts a change of the user's LDAP password"},
};

/* The nth value of --secure; NULL after the last. */
static inline const struct setup_value *setup_values_secure(size_t n)
{
    return n < COUNT_OF(setup_values_secure_rows) ? &setup_values_secure_rows[n] : NULL;
}

static const struct setup_value setup_values_recommended_rows[] = {
    /* Search results and rooms show the [presence of
     * colleagues](../integrate/temporary-presence.md) who are not contacts */
    {.setting = "presence.temporary",
     "true",
     "recommended.presence",
     "search results and rooms lack the presence of colleagues who are not contacts",
     .is_for_im = true},
    /* Colleagues see each other's presence without an approval, unless one blocks the other
     */
    {.setting = "roster.auto_accept",
     "true",
     "recommended.approval",
     "a colleague appears offline until the colleague approves a request",
     .is_for_im = true},
    /* Occupants of a new room see each other's addresses, so clients can show names */
    {.setting = "rooms.default_non_anonymous",
     "true",
     "recommended.room_names",
     "a new room shows nicknames, often user IDs, in place of names",
     .is_for_im = true},
    /* A room that Dino creates opens and lasts, although Dino does not configure it */
    {.setting = "rooms.open_unconfigured",
     "true",
     "recommended.unconfigured_rooms",
     "a room that Dino creates stays locked, and ends when its owner leaves",
     .is_for_im = true},
    /* A room that is created with a [team](../operate/rooms.md#teams) is for members only
     */
    {.setting = "rooms.team_members_only",
     "true",
     "recommended.team_rooms",
     "a room that `room add` creates for a team is open to everybody",
     .is_for_im = true},
    /* Displayed names come from the directory */
    {.setting = "directory.override_vcard",
     "true",
     "recommended.names",
     "colleagues see the name in a user's vCard, not that of the directory",
     .is_for_im = true},
    /* Out of office in a [calendar](../deploy/calendar.md#what-watchers-see) shows as away
     */
    {.setting = "presence.show_out_of_office",
     "true",
     "recommended.out_of_office",
     "a user whose calendar says out of office appears available",
     .is_for_im = true},
    /* The [Presence Web Service](../integrate/presence-web-service.md) formats replies
     * according to Cisco's WSDL. If you generated a SOAP client from presenced's own WSDL,
     * generate the client again. */
    {.setting = "pws.cisco_soap",
     "true",
     "recommended.pws_soap",
     "a program made from Cisco's WSDL cannot read the Presence Web Service's responses",
     .is_for_im = true},
    /* If a [PBX fails](../deploy/phone-presence.md#when-a-gateway-or-pbx-fails) during a
     * call, "On the phone" disappears within that time */
    {.setting = "sip.call_expires_max",
     "5m",
     "recommended.lost_calls",
     "a call that a failed PBX has lost can show for hours"},
    /* A [softphone](../deploy/sip.md#after-a-node-restarts) is reachable again within two
     * minutes of its node's restart */
    {.setting = "sip.connection_expires_max",
     "90s",
     "recommended.softphones",
     "a softphone can be unreachable for an hour after its node restarts",
     .is_for_im = true},
    /* A drained or impaired node refuses connections, so [clients try their next
     * server](../operate/high-availability.md) */
    {.setting = "failover.refuse_connections",
     "true",
     "recommended.refusal",
     "many clients return to a drained or impaired node, or stay offline"},
    /* A [two-node cluster](../operate/pair.md) keeps all functions while one node is
     * stopped for planned work */
    {.setting = "failover.hand_over_vote",
     "true",
     "recommended.handover",
     "a pair without a witness has no quorum while one node is stopped"},
    /* A client without stream management gets [unarchived
     * messages](../reference/protocol/rules.md) again after a broken connection */
    {.setting = "xmpp.client_ping",
     "true",
     "recommended.client_ping",
     "a client without stream management can lose a message that is not archived",
     .is_for_im = true},
    /* A [component](../reference/protocol/components.md) that reconnects receives its
     * unacknowledged messages again */
    {.setting = "xmpp.component_ping",
     "true",
     "recommended.component_ping",
     "a bot or gateway whose connection breaks loses the messages that it had not read",
     .is_for_im = true},
    /* A file [goes with its message](../operate/files.md#remove-a-file) when that is retracted,
     * moderated, purged or expired */
    {.setting = "upload.follow_message",
     "true",
     "recommended.files",
     "the file of a retracted or purged message can still be downloaded",
     .is_for_im = true},
    /* A wrong retention period or a mistaken removal [can be undone](../operate/undo.md)
     * for a week */
    {.setting = "deletion.grace_days",
     "7",
     "recommended.grace",
     "a mistyped retention or a wrong removal cannot be undone",
     .is_limit = true},
};

/* The nth value of --recommended, spelled as `setting get` prints it; NULL after the last. */
static inline const struct setup_value *setup_values_recommended(size_t n)
{
    return n < COUNT_OF(setup_values_recommended_rows) ? &setup_values_recommended_rows[n]
                                                       : NULL;
}

/* Whether a setting's value is as good as the row's. */
static inline bool setup_values_is_met(const struct setup_value *row, const char *value)
{
    if (row->is_minimum)
        return strtoul(value, NULL, 10) >= strtoul(row->value, NULL, 10);
    return row->is_limit ? strcmp(value, "0") != 0 : strcmp(value, row->value) == 0;
}
