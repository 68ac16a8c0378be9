/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/audit_summary.h"

#include <jansson.h>

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/json/json_document.h"
#include "proto/rpc/object/kinds_directory.h"

/* `rest` follows the verb. Each part in brackets has one placeholder, and is left out if that
 * has no value, as in the record of a caller who lacks the role. {field} is a field of the
 * request, {#field} the length of a list, and {@field} the IM addresses of the record's users,
 * or else the field. {!} is the message of a call that has succeeded. */
struct summary_row {
    const char *method;
    const char *when; /* NULL, a field that must be set, or "field=value"; the first row wins */
    const char *infinitive, *past, *rest;
};

#define SUMMARY_MESSAGES " messages[ of {users}][ with {with}][ in {rooms}][ for {words}]"

static const struct summary_row summary_rows[] = {
    {"AdminCertificateService/Create", NULL, "issue", "issued",
     " an administrator certificate[ to {holder}][ with the role {role}]"},
    {"AdminCertificateService/Delete", NULL, "remove", "removed",
     " the administrator certificate or revocation[ {name}]"},
    {"AdminCertificateService/Revoke", NULL, "revoke", "revoked",
     " an administrator certificate"},
    {"AnnouncementService/Send", "text", "send", "sent", " an announcement[: {text}]"},
    {"AnnouncementService/Send", "kind", "remove", "removed", " an announcement"},
    {"AnnouncementService/Send", NULL, "change", "changed", " an announcement"},
    {"ApiTokenService/Create", NULL, "create", "created",
     " an API token[ for {holder}][ with the role {role}]"},
    {"ApiTokenService/Delete", NULL, "revoke", "revoked", " the API token[ {name}]"},
    {"ApiTokenService/List", NULL, "list", "listed", " the API tokens"},
    {"AdminCertificateService/List", NULL, "list", "listed", " the administrator certificates"},
    {"ArchiveService/Keep", NULL, "set", "set",
     " the archive policy[ {policy}][ for {@}][ for the teams {teams}][ for the rooms "
     "{rooms}]"},
    {"HoldService/Place", NULL, "place", "placed",
     " a hold[ of the case {caseName}][ on {@}][ on the teams {teams}]"},
    {"HoldService/Release", "dryRun", "preview", "previewed",
     " the release of holds[ of the case {caseName}]"},
    {"HoldService/Release", NULL, "release", "released",
     " holds[ of the case {caseName}][ on {@}][ on the teams {teams}]"},
    {"HoldService/List", NULL, "list", "listed", " the holds"},
    {"RetentionService/Shorten", NULL, "end", "ended",
     " the earlier retention periods[ of {@}][ of the teams {teams}]"},
    {"ArchiveService/Purge", NULL, "purge", "purged", " the archive[ of {@user}]"},
    {"Retention/EraseFiles", NULL, "erase", "erased", "[ {files}] files on this node"},
    {"Retention/EraseMessages", NULL, "erase", "erased",
     "[ {messages}] expired messages in archives[ and {records} in the compliance record]"},
    {"Audit/suppressed", NULL, "send", "sent",
     "[ {count}] further unauthenticated requests, which were refused"},
    {"AuthService/Login", "ssoToken", "log in", "logged in", " by single sign-on"},
    {"AuthService/Login", NULL, "log in", "logged in", "[ as {user}]"},
    {"AuthService/Logout", NULL, "log out", "logged out", ""},
    {"SecondFactorService/Disable", NULL, "remove", "removed",
     " the second factor[ of {@user}]"},
    {"SecondFactorService/Enable", NULL, "set up", "set up", " a second factor"},
    {"SecondFactorService/Reset", NULL, "reset", "reset", " the second factor[ of {@user}]"},
    {"SharedFileService/List", NULL, "list", "listed",
     " the uploaded files[ of {@user}][ in {room}]"},
    {"SharedFileService/Remove", "erase", "erase", "erased", " the file[ {link}]"},
    {"SharedFileService/Remove", NULL, "remove", "removed", " the file[ {link}]"},
    {"SharedFileService/TestScanner", NULL, "test", "tested", " the virus scanner"},
    {"SharedFileService/Restore", NULL, "restore", "restored", " the file[ {link}]"},
    {"CaptureService/Start", NULL, "start", "started", " a capture[ of {user}][ of {address}]"},
    {"CaptureService/Get", "withFile", "save", "saved", " the capture"},
    {"CaptureService/Get", NULL, "read", "read", " the capture's summary"},
    {"CaptureService/Stop", NULL, "stop", "stopped", " the capture"},
    {"CaptureService/Delete", NULL, "remove", "removed", " the capture"},
    {"WallService/Preview", NULL, "preview", "previewed", " the wall[ {name}]"},
    {"WallService/Add", NULL, "add", "added",
     " the wall[ {name}][ between {team}][ and {otherTeam}][ and {domains}]"},
    {"WallService/Remove", NULL, "remove", "removed", " the wall[ {name}]"},
    {"WallService/Test", NULL, "test", "tested", " the contact[ from {from}][ to {to}]"},
    {"WallService/ListLeavers", NULL, "list", "listed", " the leavers behind walls"},
    {"WallService/Release", NULL, "release", "released", "[ {user}][ from the wall {wall}]"},
    {"GuestService/List", NULL, "list", "listed", " the guests"},
    {"GuestService/Get", NULL, "read", "read", " the guest[ {guest}]"},
    {"GuestService/Invite", NULL, "invite", "invited",
     " a guest[ to {room}][ for the sponsor {sponsor}]"},
    {"GuestService/Extend", NULL, "move", "moved", " the end date of the guest[ {guest}]"},
    {"GuestService/SetSponsor", NULL, "make", "made",
     "[ {sponsor}] the sponsor of the guest[ {guest}]"},
    {"GuestService/End", NULL, "end", "ended", " the access of the guest[ {guest}]"},
    {"GuestService/ListInvitations", NULL, "list", "listed", " the invitations of guests"},
    {"GuestService/Revoke", NULL, "revoke", "revoked", " the guest's invitation[ {id}]"},
    {"Guest/Accept", NULL, "accept", "accepted",
     " an invitation[ to {room}][ as {name}][, with the sponsor {sponsor}][ until {until}]"},
    {"Guest/lapsed", NULL, "end", "ended", " the access of the guest[ {guest}][: {cause}]"},
    {"CrossingService/List", NULL, "list", "listed", " the crossings[ of {room}]"},
    {"CrossingService/Export", NULL, "export", "exported", " the insiders[ of {room}]"},
    {"CrossingService/Admit", NULL, "admit", "admitted",
     "[ {user}] across a wall[ to {room}][: {reason}]"},
    {"CrossingService/Exempt", NULL, "exempt", "exempted", "[ {room}] from walls[: {reason}]"},
    {"CrossingService/Revoke", NULL, "revoke", "revoked", " the crossing[ {id}]"},
    {"RuleTrialService/Try", NULL, "try", "tried", " a text on the content rules[: {name}]"},
    {"ReviewService/List", NULL, "list", "listed", " the reviews"},
    {"ReviewService/Get", NULL, "read", "read", " the review[ {id}]"},
    {"ReviewService/Close", NULL, "close", "closed", " the review[ {id}]"},
    {"ReviewService/Remove", NULL, "remove", "removed", " the message of the review[ {id}]"},
    {"Wall/Refuse", NULL, "reach", "reached", "[ {to}] across a wall[: {kind}]"},
    {"Wall/suppressed", NULL, "refuse", "refused", "[ {count}] further contacts across walls"},
    {"Upload/AcceptUnscanned", NULL, "accept", "accepted",
     " the file[ {name}][ of {@}] without a scan"},
    {"Upload/Refuse", NULL, "refuse", "refused", " the file[ {name}][ of {@}]"},
    {"AXL/executeSQLQuery", NULL, "run", "ran", " an SQL query[: {sql}]"},
    {"AXL/login", NULL, "log in", "logged in", " to AXL"},
    {"AuthorityService/List", NULL, "list", "listed", " the CAs"},
    {"AuthorityService/Replace", NULL, "begin", "began", " to replace the[ {name}] CA"},
    {"BackupService/BeginRestore", NULL, "begin", "began", " to restore a backup"},
    {"BackupService/ContinueRestore", NULL, "upload", "uploaded", " a part of a backup"},
    {"BackupService/ListUploads", NULL, "list", "listed", " the uploaded files for a backup"},
    {"BackupService/Open", NULL, "make", "made", " a backup for download"},
    {"BackupService/Read", NULL, "download", "downloaded", " a part of a backup"},
    {"BackupService/ReadUpload", NULL, "download", "downloaded",
     " an uploaded file for a backup"},
    {"BackupService/Record", NULL, "record", "recorded", " a downloaded backup"},
    {"BulkService/ConvertAddresses", NULL, "start", "started",
     " a conversion of IM addresses[ from {fromDomain}][ to {toDomain}][ by {scheme}]"},
    {"BulkService/DeleteUsers", NULL, "start", "started",
     " a removal of[ {#rows}] users[ from {subject}]"},
    {"BulkService/ExportContacts", NULL, "export", "exported", " contact lists"},
    {"BulkService/ExportUsers", NULL, "export", "exported", " a list of users"},
    {"BulkService/ImportContacts", NULL, "start", "started",
     " an import of[ {#rows}] contacts[ from {subject}]"},
    {"BulkService/ImportLines", NULL, "start", "started",
     " an import of[ {#rows}] lines[ from {subject}]"},
    {"BulkService/InsertUsers", NULL, "start", "started",
     " an import of[ {#rows}] users[ from {subject}]"},
    {"BulkService/ReadFile", NULL, "read", "read", " a bulk file"},
    {"BulkService/RebalanceUsers", NULL, "start", "started",
     " a rebalancing of users[ in the group {group}]"},
    {"BulkService/RenameUsers", NULL, "start", "started",
     " a renaming of[ {#rows}] users[ from {subject}]"},
    {"BulkService/SetSipCredentials", NULL, "start", "started",
     " an import of[ {#rows}] SIP passwords[ from {subject}]"},
    {"BulkService/UpdateListedUsers", NULL, "start", "started",
     " an update of[ {#rows}] users[ from {subject}]"},
    {"BulkService/UpdateUsers", NULL, "start", "started",
     " a bulk update of users[: {fields}]"},
    {"CalendarService/GetUser", NULL, "read", "read", " the calendar state[ of {@user}]"},
    {"CalendarService/Refresh", NULL, "poll", "polled", " the calendar[ of {@user}]"},
    {"ClusterService/Initialize", NULL, "create", "created", " the cluster[ for {domain}]"},
    {"ComplianceService/CancelSearch", NULL, "cancel", "cancelled", " the search[ {name}]"},
    {"ComplianceService/OpenExport", NULL, "export", "exported", SUMMARY_MESSAGES},
    {"ComplianceService/ReadExport", NULL, "download", "downloaded",
     " an export[ whose manifest has the SHA-256 {manifestSha256}]"},
    {"ComplianceService/Search", NULL, "search", "searched", SUMMARY_MESSAGES},
    {"ComplianceService/StartSearch", NULL, "start", "started",
     " a search of" SUMMARY_MESSAGES},
    {"ContactGroupService/Assign", "isRemoved", "remove", "removed",
     " the group[ {name}] from the contact list[ of {@user}]"},
    {"ContactGroupService/Assign", NULL, "add", "added",
     " the group[ {name}] to the contact list[ of {@user}]"},
    {"ContactGroupService/AddTeam", NULL, "make", "made",
     " a contact group[ of the team {team}]"},
    {"ContactGroupService/Remove", NULL, "remove", "removed", " the contact group[ {name}]"},
    {"Deletion/expired", NULL, "erase", "erased",
     " the removed[ {kind}][ {name}] after its grace period"},
    {"DeletionService/Erase", "all", "end", "ended",
     " the grace period of all that was deleted"},
    {"DeletionService/Erase", NULL, "erase", "erased", " the removed[ {kind}][ {name}]"},
    {"DeletionService/Restore", NULL, "restore", "restored",
     " the removed[ {kind}][ {name}][ as {newName}]"},
    {"DiagService/ListLogs", NULL, "read", "read", " the log[ of {node}]"},
    {"DiagService/ListNodes", NULL, "collect", "collected", " the node files and metrics"},
    {"DiagService/StartScrub", NULL, "start", "started", " a scrub[ on {node}]"},
    {"GroupDescriptionService/Set", NULL, "describe", "described",
     " the redundancy group[ {name}]"},
    {"GroupService/Change", NULL, "change", "changed", " the redundancy group[ {name}]"},
    {"GroupService/Create", NULL, "add", "added",
     " the redundancy group[ {name}][ with {nodes}]"},
    {"GroupService/Remove", NULL, "remove", "removed", " the redundancy group[ {name}]"},
    {"IlsClusterService/Remove", NULL, "remove", "removed", " the ILS cluster[ {name}]"},
    {"IlsClusterService/Sync", NULL, "sync", "synced", " with the ILS network"},
    {"JobService/Cancel", NULL, "cancel", "cancelled", " the job[ {name}]"},
    {"JobService/Undo", NULL, "start", "started", " to undo the job[ {name}]"},
    {"LdapService/CancelSync", NULL, "cancel", "cancelled",
     " the sync of the LDAP directory[ {name}]"},
    {"LdapService/PreviewChange", NULL, "try", "tried", " new LDAP filters or search bases"},
    {"LdapService/Sync", NULL, "start", "started",
     " a sync of the LDAP directory[ {name}][, taking over {takeOver}]"},
    {"LdapSync/create", NULL, "add", "added", " the user[ {@user}][ from {entry}]"},
    {"LdapSync/disable", NULL, "disable", "disabled", " the user[ {@user}][: {reason}]"},
    {"LdapSync/enable", NULL, "enable", "enabled", " the user[ {@user}]"},
    {"LdapSync/relink", NULL, "relink", "relinked", " the user[ {@user}][ to {entry}]"},
    {"LdapSync/relinkTeam", NULL, "relink", "relinked", " the team[ {team}][ to {entry}]"},
    {"LdapSync/rename", NULL, "rename", "renamed", " the user[ {from}][ to {@user}]"},
    {"LdapSync/renameTeam", NULL, "rename", "renamed", " the team[ {from}][ to {team}]"},
    {"LdapSync/takeOver", NULL, "take over", "took over",
     " the local user[ {@user}][ for {entry}]"},
    {"LdapSync/teams", NULL, "change", "changed",
     " the teams[ of {@user}][, adding {joining}][, removing {leaving}]"},
    {"LdapSync/update", NULL, "change", "changed", " the user[ {@user}][: {fields}]"},
    {"LineService/SetState", NULL, "set", "set",
     " the line[ {name}][ to {state}][, do not disturb {dnd}]"},
    {"LoginService/List", NULL, "list", "listed",
     " recent logins[ of {@user}][ from {address}]"},
    {"LoginService/Unblock", NULL, "unblock", "unblocked", " the logins[ of {@user}]"},
    {"LogService/SetLevel", NULL, "set", "set", " the log level[ of {module}][ to {level}]"},
    {"MigrationService/Import", "isDryRun", "check", "checked", " data for a migration"},
    {"MigrationService/Import", NULL, "migrate", "migrated",
     " data[: {#rooms} rooms][: {#members} room members][: {#messages} messages]"},
    {"MigrationService/ListAbsent", NULL, "list", "listed", " what a migrated dump lacks"},
    {"MessageService/Send", NULL, "send", "sent",
     " a message[ to {user}][ to the team {team}][ to the room {room}]"},
    {"NodeService/CreateToken", NULL, "create", "created", " a join token"},
    {"NodeService/Join", NULL, "join", "joined", " this node to a cluster[ at {addresses}]"},
    {"NodeService/Order", "order=DRAIN", "drain", "drained", " the node[ {name}]"},
    {"NodeService/Order", "order=FAILOVER", "fail over", "failed over", " the node[ {name}]"},
    {"NodeService/Order", "order=FALLBACK", "return", "returned",
     " the users to the node[ {name}]"},
    {"NodeService/Order", "order=RECOVER", "recover", "recovered", " the node[ {name}]"},
    {"NodeService/Order", NULL, "change", "changed", " the state of a node"},
    {"NodeService/Remove", NULL, "remove", "removed", " the node[ {name}]"},
    {"NodeService/TakeOver", NULL, "take over", "took over", " from the node[ {name}]"},
    {"OAuth/revoke", NULL, "revoke", "revoked", " the OAuth tokens[ of {@user_id}]"},
    {"OauthService/RevokeTokens", NULL, "revoke", "revoked",
     " the OAuth tokens[ of {@user}][ for {clientId}]"},
    {"OauthService/RotateKeys", "revoke", "replace", "replaced",
     " the token keys, ending all tokens"},
    {"OauthService/RotateKeys", NULL, "rotate", "rotated", " the token keys"},
    {"PeerService/Add", NULL, "add", "added", " the peer cluster[ {name}][ at {address}]"},
    {"PeerService/CancelMove", NULL, "cancel", "cancelled", " the move[ of {@user}]"},
    {"PeerService/CreateToken", NULL, "create", "created", " a peering token"},
    {"PeerService/MoveUser", NULL, "move", "moved",
     " the user[ {@user}][ to the peer cluster {peer}]"},
    {"PeerService/Remove", NULL, "remove", "removed", " the peer cluster[ {name}]"},
    {"PeerService/Sync", NULL, "sync", "synced", " with the peer cluster[ {name}]"},
    {"PhonePresenceService/Readdress", NULL, "change", "changed",
     " the address of the telephony cluster[ {name}][ to {address}]"},
    {"PushDeviceService/Remove", NULL, "remove", "removed", " the push devices[ of {@user}]"},
    {"PwsService/Logout", NULL, "end", "ended",
     " the Presence Web Service sessions[ of {application}][ for {@user}]"},
    {"PartialRestoreService/Begin", "user", "begin", "began",
     " to restore[ {user}][ as {newName}] from a backup"},
    {"PartialRestoreService/Begin", "room", "begin", "began",
     " to restore the room[ {room}][ as {newName}] from a backup"},
    {"PartialRestoreService/Begin", NULL, "begin", "began",
     " to restore messages from a backup"},
    {"PartialRestoreService/Send", NULL, "upload", "uploaded", " a part of a backup"},
    {"PartialRestoreService/SendUpload", NULL, "restore", "restored", " an uploaded file"},
    {"PartialRestoreService/Step", NULL, "restore", "restored", " a part of a backup"},
    {"PartialRestoreService/End", NULL, "end", "ended", " a restore from a backup"},
    {"RestoreService/BeginIsolated", NULL, "begin", "began",
     " to restore a backup in isolation"},
    {"RestoreService/GetReport", NULL, "read", "read", " the report of the restore"},
    {"RestoreService/TakeOver", NULL, "take over", "took over", " from the original cluster"},
    {"RoomService/Affiliate", NULL, "set", "set",
     " the affiliation[ of {@user}] with the room[ {room}][ to {affiliation}]"},
    {"RoomService/Create", NULL, "add", "added", " the room[ {room}][ with the owner {owner}]"},
    {"RoomService/Destroy", NULL, "remove", "removed", " the room[ {room}]"},
    {"RoomService/Update", NULL, "change", "changed", " the room[ {room}][: {fields}]"},
    {"RosterService/Link", NULL, "make", "made", " contacts of two users[: {@}]"},
    {"RosterService/MoveContact", NULL, "set", "set",
     " the groups of the contact[ {contact}][ of {user}]"},
    {"RosterService/RemoveContact", NULL, "remove", "removed",
     " the contact[ {contact}][ of {user}]"},
    {"RosterService/List", NULL, "list", "listed", " the contacts[ of {@user}]"},
    {"ScheduledBackupService/Cancel", NULL, "cancel", "cancelled",
     " the run of the backup schedule[ {schedule}]"},
    {"ScheduledBackupService/RestoreUpload", NULL, "restore", "restored", " an uploaded file"},
    {"ScheduledBackupService/Start", NULL, "start", "started",
     " the backup schedule[ {schedule}]"},
    {"ScheduledBackupService/Verify", NULL, "start", "started",
     " a verification of the backup schedule[ {schedule}]"},
    {"DevicePasswordService/List", NULL, "list", "listed",
     " the device passwords[ of {@user}]"},
    {"DevicePasswordService/Revoke", "all", "revoke", "revoked",
     " all device passwords[ of {@user}]"},
    {"DevicePasswordService/Revoke", NULL, "revoke", "revoked",
     " the device password[ {id}][ of {@user}]"},
    {"SsoService/ListLockouts", NULL, "list", "listed", " whom single sign-on only locks out"},
    {"SCIM/CreateGroup", NULL, "add", "added", " the group[ {name}] by SCIM"},
    {"SCIM/CreateUser", NULL, "add", "added", " the user[ {name}] by SCIM"},
    {"SCIM/DeleteGroup", NULL, "delete", "deleted", " the group[ {name}] by SCIM"},
    {"SCIM/DeleteUser", NULL, "delete", "deleted", " the user[ {name}] by SCIM"},
    {"SCIM/UpdateGroup", NULL, "change", "changed",
     " the group[ {name}] by SCIM[: {!}][ ({@})]"},
    {"SCIM/UpdateUser", NULL, "change", "changed", " the user[ {name}] by SCIM[: {!}]"},
    {"SessionService/End", "revoke", "revoke", "revoked",
     " the sessions and tokens[ of {@user}][ at {resource}]"},
    {"SessionService/End", NULL, "end", "ended", " the sessions[ of {@user}][ at {resource}]"},
    {"SettingService/Set", "value", "set", "set", "[ {name}][ to {value}]"},
    {"SettingService/Set", "name", "reset", "reset", "[ {name}] to its default"},
    {"SettingService/Set", NULL, "change", "changed", " a setting"},
    {"SsoService/ExportMetadata", NULL, "export", "exported", " the SAML metadata"},
    {"SsoService/StartTest", NULL, "start", "started", " a test login[ at {provider}]"},
    {"TeamService/Change", NULL, "change", "changed",
     " the team[ {team}][, adding {joining}][, removing {leaving}]"},
    {"TeamService/Link", NULL, "merge", "merged", " the team[ {other}][ into {team}]"},
    {"TeamService/Remove", NULL, "remove", "removed", " the team[ {team}]"},
    {"TeamService/SetRole", NULL, "set", "set", " the role[ of the team {team}][ to {role}]"},
    {"TeamService/Unlink", NULL, "unlink", "unlinked",
     " the team[ {team}] from its LDAP groups[ in {directory}]"},
    {"TelephonyClusterService/ExportRevocations", NULL, "export", "exported",
     " the revocations"},
    {"TelephonyClusterService/ExportTokenKeys", NULL, "export", "exported", " the token keys"},
    {"TelephonyClusterService/Sync", NULL, "sync", "synced",
     " with the telephony cluster[ {name}]"},
    {"TimeService/Confirm", NULL, "confirm", "confirmed", " the time"},
    {"TimeService/Get", NULL, "read", "read", " the time"},
    {"UserService/Create", NULL, "add", "added", " the user[ {@user}]"},
    {"UserService/Export", "isArchiveOnly", "export", "exported", " the archive[ of {@user}]"},
    {"UserService/Export", NULL, "export", "exported", " the data[ of {@user}]"},
    {"UserService/Import", NULL, "import", "imported", " a list of[ {#rows}] users"},
    {"UserService/Remove", "erase", "remove and erase", "removed and erased",
     " the user[ {@user}]"},
    {"UserService/Remove", NULL, "remove", "removed", " the user[ {@user}]"},
    {"UserService/Restore", NULL, "import", "imported", " the data[ of {@user}]"},
    {"UserService/SetDisabled", "isDisabled", "disable", "disabled", " the user[ {@user}]"},
    {"UserService/SetDisabled", "user", "enable", "enabled", " the user[ {@user}]"},
    {"UserService/SetDisabled", NULL, "disable or enable", "disabled or enabled", " a user"},
    {"UserService/SetPassword", NULL, "set", "set", " the password[ of {@user}]"},
    {"UserService/SetRole", NULL, "set", "set", " the role[ of {@user}][ to {role}]"},
    {"UserService/Trace", NULL, "trace", "traced", " the messages[ of {subject}]"},
    {"XMPP/createDevicePassword", NULL, "make", "made", " a device password[ for {@}]"},
    {"XMPP/revokeDevicePassword", NULL, "revoke", "revoked", " a device password[ of {@}]"},
    {"XMPP/changePassword", NULL, "change", "changed", " the password[ of {@}]"},
};

/* For the methods of all object kinds. % is the kind's title. */
static const struct summary_row summary_object_rows[] = {
    {"Create", NULL, "add", "added", " the %[ {@name}]"},
    {"Delete", NULL, "remove", "removed", " the %[ {@name}]"},
    {"Get", NULL, "read", "read", " the %[ {@name}]"},
    {"List", NULL, "list", "listed", " each %"},
    {"Test", NULL, "test", "tested", " the connection of the %[ {@name}]"},
    {"Update", NULL, "change", "changed", " the %[ {@name}][: {fields}]"},
};

struct summary {
    const Admin__AuditRecord *record;
    const json_t *request;          /* NULL: none, or cut */
    const struct object_kind *kind; /* of an object's method */
};

/* An object's name may be in the object alone, and a search's fields are in its criteria. */
static const json_t *summary_field(const struct summary *s, struct span name)
{
    const json_t *value = json_object_getn(s->request, name.ptr, name.size);
    const json_t *inner = json_object_get(s->request, "object");
    if (!inner)
        inner = json_object_get(s->request, "criteria");
    return value ? value : json_object_getn(inner, name.ptr, name.size);
}

static bool summary_applies(const struct summary *s, const struct summary_row *row)
{
    if (!row->when)
        return true;
    const struct span when = span_text(row->when);
    const size_t equals = span_index(when, '=');
    const json_t *value = summary_field(s, span_first(when, equals));
    if (equals == when.size)
        return value && !json_is_false(value);
    return json_is_string(value) &&
           span_is(span_from(when, equals + 1), json_string_value(value));
}

static const struct summary_row *summary_find(struct summary *s, const char *method)
{
    const struct span service = span_of(method, strcspn(method, "/"));

    for (size_t i = 0; i < COUNT_OF(summary_rows); i++)
        if (strcmp(summary_rows[i].method, method) == 0 && summary_applies(s, &summary_rows[i]))
            return &summary_rows[i];
    for (size_t n = 0; method[service.size] && (s->kind = object_kind_at(n)); n++) {
        if (!s->kind->noun || !span_is(service, s->kind->service))
            continue;
        for (size_t i = 0; i < COUNT_OF(summary_object_rows); i++)
            if (strcmp(summary_object_rows[i].method, method + service.size + 1) == 0)
                return &summary_object_rows[i];
    }
    return NULL;
}

static void summary_add_value(const struct summary *s, struct span name, struct strbuf *out)
{
    const bool is_user = name.ptr[0] == '@', is_count = name.ptr[0] == '#';
    const json_t *value = summary_field(s, span_from(name, is_user || is_count));
    const char *text = json_string_value(value);

    if (is_user && s->kind && object_kind_is_singleton(s->kind))
        return;
    if (name.ptr[0] == '!') {
        strbuf_add_text(out, strcmp(s->record->code, "OK") == 0 ? s->record->message : "");
    } else if (is_user && s->record->users[0] &&
               (!s->kind || s->kind == &kinds_directory_user)) {
        for (const char *c = s->record->users; *c; c++)
            strbuf_add(out, *c == ' ' ? SPAN(", ") : span_of(c, 1));
    } else if (is_count && text && text[0]) { /* "(12 items)" */
        strbuf_add(out, span_of(text + 1, strspn(text + 1, "0123456789")));
    } else if (text) {
        strbuf_add_text(out, text);
    }
    for (size_t i = 0; !(is_user && out->size) && i < json_array_size(value); i++)
        if (json_is_string(json_array_get(value, i)))
            strbuf_printf(out, "%s%s", i ? ", " : "",
                          json_string_value(json_array_get(value, i)));
}

/* part: the text between two brackets. */
static void summary_add_part(const struct summary *s, struct span part, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};
    const size_t open = span_index(part, '{'), close = span_index(part, '}');

    summary_add_value(s, span_from(span_first(part, close), open + 1), &value);
    if (value.size == 0)
        return;
    strbuf_add(out, span_first(part, open));
    strbuf_add(out, strbuf_span(&value));
    strbuf_add(out, span_from(part, close + 1));
}

char *audit_summary_of(const Admin__AuditRecord *record, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    json_t *request = json_document_parse_large(span_text(record->request), 0, NULL);
    struct summary s = {.record = record, .request = request};
    const struct summary_row *row = summary_find(&s, record->method);
    const bool is_done = strcmp(record->code, "OK") == 0;

    if (!row)
        strbuf_printf(&out, "%s %s", is_done ? "called" : "could not call", record->method);
    else
        strbuf_printf(&out, "%s%s", is_done ? "" : "could not ",
                      is_done ? row->past : row->infinitive);
    for (const char *c = row ? row->rest : ""; *c; c++) {
        if (*c == '[') {
            const struct span part = span_of(c + 1, strcspn(c + 1, "]"));
            summary_add_part(&s, part, &out);
            c += part.size + 1;
        } else {
            strbuf_add(&out, *c == '%' && s.kind ? span_text(s.kind->title) : span_of(c, 1));
        }
    }
    if (json_is_true(json_object_get(request, "dryRun")) ||
        json_is_true(json_object_get(request, "isDryRun")))
        strbuf_add_text(&out, " (dry run)");
    json_decref(request);
    return arena_text(arena, strbuf_span(&out));
}

bool audit_summary_knows(const char *method)
{
    return summary_find(&(struct summary){0}, method) != NULL;
}
