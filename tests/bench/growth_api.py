# SPDX-License-Identifier: Apache-2.0
"""The admin API in growth.py. The console and presencectl call nothing else."""

import base64
import functools
import time
from typing import Any

import guests
from growth_company import (
    COLLEAGUE,
    FLAGGED_WORD,
    LIMIT_S,
    ME,
    MESSAGES_EACH,
    MY_ROOM,
    RARE_WORD,
    WALLED_ROOM,
    Company,
    table,
    until_us,
)
from history_search import ROOMS, cpu_ms
from messages import uploads
from peering.peers import wait_drained
from people import bare
from server import PASSWORD, free_address
from sip import pws
from wire import signed_in

PAGE = {"pageSize": 10}
NOBODY = free_address()
SECRET = "quartz-lantern-meadow"
QUIET_S, QUIET_MS = 0.3, 15  # a sweep of presence may begin 250 ms after its cause
# The fields with which an object of a kind is created and updated.
OBJECTS: dict[str, dict[str, Any]] = {
    "AppUser": {"password": SECRET},
    "CalendarServer": {
        "type": "caldav",
        "url": f"https://{NOBODY}/{{user}}",
        "user": "x",
        "password": "x",
    },
    "CentralProfile": {"servers": [NOBODY]},
    "ContentRule": {"words": ["embargo"]},
    "Domain": {"name": "other.test", "description": "x"},
    "EndUser": {"department": "HR"},
    "FeatureGroupTemplate": {"description": "x"},
    "IncomingAcl": {"address": NOBODY},
    "JabberConfig": {"name": "other.xml", "content": "<config/>"},
    "LdapFilter": {"filter": "(cn=a)"},
    "Line": {"name": "9", "description": "x"},
    "OauthClient": {"redirectUris": ["https://localhost/"]},
    "PresenceGateway": {"address": NOBODY},
    "ScimSource": {"followRenames": True},
    "ServiceProfile": {"description": "x"},
    "TlsContext": {"description": "x"},
    "TlsPeerSubject": {"description": "x"},
    "UcService": {"host": NOBODY},
    "Webhook": {"user": ME},
}
SINGLE_OBJECTS = {
    "AuditSyslog": {"port": 6514},
    "Branding": {"company": "Example"},
    "IlsConfig": {"role": "standalone"},
    "LdapAuthentication": {"enabled": False},
    "LdapSystem": {"syncEnabled": False},
    "OutboundProxy": {"port": 3128},
    "PushSettings": {"enabled": True},
    "RemoteAccess": {"enabled": False},
    "SingleSignOn": {"clockSkewSeconds": 60},
}
# The methods that only read, with their requests.
READS: dict[str, dict[str, Any]] = {
    **dict.fromkeys(
        """AdminCertificate_List Announcement_List ApiToken_List AuditRecord_List Authority_List
        BackupSchedule_List ContactGroup_List Deletion_List Diag_ListExpiries Diag_ListLogs
        Diag_ListNodes Diag_ListScrubs EndUser_List Federation_List Feed_List Group_List Guest_List
        Guest_ListInvitations Hold_List IdentityProvider_List IlsCluster_List Job_List
        LdapDirectory_List Login_List Node_List Node_ListDns Node_ListEvents Oauth_ListKeys
        Peer_List Peer_ListDuplicates Peer_ListMoves PushApp_List Retention_List Review_List
        Room_List SecondFactor_List Session_List Setting_List SharedFile_List Sip_ListPublications
        Sip_ListRegistrations Sip_ListSubscriptions Sso_ListLockouts Team_List
        TelephonyCluster_List User_List Wall_List Wall_ListLeavers Check_ListProblems
        RemoteCluster_List SipTrunk_List""".split(),
        PAGE,
    ),
    **{
        name: {}
        for name in """Auth_GetIdentity Auth_GetOptions Calendar_GetStatus Check_Run
        Cluster_GetStatus Health_Check Peer_GetMesh Pws_GetStatus Retention_GetHidden
        ScheduledBackup_GetStatus Time_Get User_Count""".split()
    },
    "AuditRecord_List, by a common text": {"text": "service", **PAGE},
    "Crossing_List": {"withEnded": True, **PAGE},
    "Crossing_List, in effect": PAGE,
    "DevicePassword_List": {"user": ME},
    "EndUser_List, by name": {"search": "Last12x", **PAGE},
    "Guest_List, of a room": {"room": MY_ROOM, "pageSize": 1},
    "Guest_List, of a sponsor": {"sponsor": "u41"},
    "Peer_Get": {"name": "west"},
    "Peer_GetMovePreview": {"user": "u60", "peer": "west"},
    "Person_Get": {"user": "u1"},
    "Presence_BatchGet": {"users": [f"u{n}" for n in range(20)]},
    "Presence_Get": {"user": "u1"},
    "PushDevice_ListOfUser": {"user": ME},
    "Room_Get": {"room": "p1"},
    "Room_List, by name": {"search": "Project 12x", **PAGE},
    "Room_List, of a team": {"team": "team1", **PAGE},
    "Room_List, of a user": {"user": "u1", **PAGE},
    "Roster_List": {"user": "u1"},
    "RuleTrial_Try": {"name": "tips", "text": FLAGGED_WORD},
    "Session_List, of a user": {"user": "u1"},
    "Setting_Get": {"name": "block.max"},
    "SharedFile_List, of a room": {"room": ROOMS[0], **PAGE},
    "SharedFile_List, of a user": {"user": "u1", **PAGE},
    "SharedFile_List, removed": {"isRemoved": True, **PAGE},
    "Team_List, by name": {"search": "team1", **PAGE},
    "Team_ListUsers": {"team": "team1"},
    "User_Export": {"user": "u1"},
    "User_Get": {"user": "u1"},
    "User_List, by last login": {"sort": "last-seen", "descending": True, **PAGE},
    "User_List, by name": {"sort": "name", **PAGE},
    "User_List, active": {"state": "active", **PAGE},
    "User_List, disabled": {"isDisabled": True, **PAGE},
    "User_List, with a name": {"search": "Last12x", **PAGE},
    "User_List, with a role": {"role": "any", **PAGE},
    "User_Trace": {"subject": "u1"},
    "Wall_Test": {"from": "u19", "to": "u39"},
    "Compliance_Search, a rare word": {"criteria": {"words": RARE_WORD}},
    "Compliance_Search, a user": {"criteria": {"users": ["u1"]}},
}


def untimed(reason: str, names: str) -> dict[str, str]:
    return dict.fromkeys(names.split(), reason)


OUTSIDE_KINDS = "BackupSchedule Feed IdentityProvider LdapDirectory PushApp TelephonyCluster"
UNTIMED = {
    **untimed(
        "for a node without data",
        """Cluster_Initialize Node_Join Backup_BeginRestore Backup_ContinueRestore
        Restore_BeginIsolated Restore_GetReport Restore_TakeOver ScheduledBackup_RestoreUpload""",
    ),
    **untimed("reads one object, as its Get does; configuration.py", "Configuration_Compare"),
    **untimed(
        "changes the nodes, not the company; store.py and handover.py",
        """Node_Remove Node_TakeOver Node_Order Group_Create Group_Change Group_Remove
        GroupDescription_Set Bulk_RebalanceUsers Authority_Replace Time_Confirm Peer_Remove""",
    ),
    **untimed(
        "reads the whole store; archive.py",
        """Backup_Open Backup_Read Backup_ListUploads Backup_ReadUpload Backup_Record
        Diag_StartScrub ScheduledBackup_ListBackups ScheduledBackup_Start ScheduledBackup_Verify
        ScheduledBackup_Cancel PartialRestore_Begin PartialRestore_Send PartialRestore_Step
        PartialRestore_SendUpload PartialRestore_End""",
    ),
    **untimed(
        "needs another system; ldap_sync.py, ils.py, calendar_polling.py, compliance.py",
        " ".join(
            f"{kind}_{method}"
            for kind in OUTSIDE_KINDS.split()
            for method in ("Create", "Get", "Update", "Delete", "Test")
        )
        + """ CalendarServer_Test Calendar_GetUser Calendar_Refresh Ldap_Sync Ldap_CancelSync
        Ldap_GetSyncStatus Ldap_PreviewChange LdapAuthentication_Test Team_Unlink IlsCluster_Sync
        IlsCluster_Remove TelephonyCluster_Sync TelephonyCluster_ExportTokenKeys
        TelephonyCluster_ExportRevocations
        PhonePresence_Readdress SharedFile_TestScanner Sso_ExportMetadata Sso_StartTest
        Sso_GetTest""",
    ),
    **untimed(
        "of a telephony cluster; ils.py, phone_trunk.py",
        """Line_SetState RemoteCluster_Create RemoteCluster_Get RemoteCluster_Update
        RemoteCluster_Delete SipTrunk_Create SipTrunk_Get SipTrunk_Update SipTrunk_Delete""",
    ),
    **untimed("a stream; presence_api.py", "Health_Watch Event_Watch NamedEvent_Watch"),
    **untimed("reads a whole directory; peer_directory.py", "Peer_Add Peer_Sync"),
    **untimed("needs a dump; migration.py", "Migration_Import Migration_ListAbsent"),
    **untimed(
        "needs work that is still running", "Job_Cancel Compliance_CancelSearch Peer_CancelMove"
    ),
    **untimed(
        "for an administrator's own credentials",
        """SecondFactor_Prepare SecondFactor_Enable SecondFactor_Disable SecondFactor_Reset
        AdminCertificate_Create AdminCertificate_Delete AdminCertificate_Revoke""",
    ),
}


def operations(company: Company) -> set[str]:
    return {name for name in company.routes if not name.startswith("Probe_")}


def timed_call(c: Company, name: str, /, **fields: Any) -> Any:
    with c.timed(name):
        return c.call(name.partition(",")[0], **fields)
    return {}


def use_objects(c: Company) -> None:
    call = functools.partial(timed_call, c)
    for kind, fields in OBJECTS.items():
        name = call(f"{kind}_Create", **{"name": c.fresh("sample"), **fields}).get("name", "")
        call(f"{kind}_Get", name=name)
        call(f"{kind}_List", **PAGE)
        changed = {key: value for key, value in fields.items() if key != "name"}
        call(f"{kind}_Update", name=name, **changed)
        call(f"{kind}_Delete", name=name)
    for kind, fields in SINGLE_OBJECTS.items():
        call(f"{kind}_Get")
        call(f"{kind}_Update", **fields)


def use_people(c: Company) -> None:
    call, user, team = functools.partial(timed_call, c), c.fresh("new"), c.fresh("crew")
    call("User_Create", user=user, password=SECRET)
    call("User_Import", rows=[{"user": c.fresh("imported"), "password": SECRET}])
    call("User_Restore", user=bare(c.fresh("restored")), isNew=True, xml="")
    call("User_SetPassword", user=user, password=SECRET + "!")
    call("User_SetRole", user=user, role="viewer")
    call("Login_Unblock", user=user)
    call("Roster_Link", user=user, contact="u1")
    call("Roster_MoveContact", user=user, contact="u1", groups=["Desk"])
    call("Roster_RemoveContact", user=user, contact="u1")
    call("Team_Change", team=team, joining=[user, "u2"])
    call("Team_SetRole", team=team, role="viewer")
    call("ContactGroup_AddTeam", team=team, isOpen=True)
    call("ContactGroup_Assign", name=team, user="u3")
    call("ContactGroup_Remove", name=team)
    call("Team_Link", team=team + "b", other=team)
    call("Team_Remove", team=team + "b")
    call("Oauth_RevokeTokens", user=user)
    call("DevicePassword_Revoke", user=user, all=True)
    call("PushDevice_Remove", user=user)
    call("Session_End", user=f"u{20 + c.round}")
    call("User_SetDisabled", user=user, isDisabled=True)
    call("User_Remove", user=user)
    call("Deletion_Restore", kind="user", name=bare(user))
    c.call("User_Remove", user=user)
    call("Deletion_Erase", kind="user", name=bare(user))
    call("Peer_MoveUser", user=c.fresh("imported"), peer="west")
    call("Peer_GetMove", user=bare(c.fresh("imported")))


def use_bulk_jobs(c: Company) -> None:
    call = functools.partial(timed_call, c)
    names = [f"{c.fresh('bulk')}-{n}" for n in range(10)]
    department = [{"field": "department", "pattern": c.fresh("Bulk")}]
    data = base64.b64encode(b"USER ID\nzoe\n").decode()
    call("Bulk_ReadFile", data=data, method="DeleteUsers")
    call("Bulk_InsertUsers", **table("name department", ((n, c.fresh("Bulk")) for n in names)))
    job = call("Bulk_UpdateListedUsers", **table("name title", ((n, "Buyer") for n in names)))
    call("Job_Get", name=job.get("name"))
    call("Job_GetReport", name=job.get("name"))
    call("Job_Undo", name=job.get("name"))
    call("Bulk_SetSipCredentials", **table("name sip_password", ((n, SECRET) for n in names)))
    call("Bulk_ImportContacts", **table("user_id contact_id", ((n, bare("u4")) for n in names)))
    call("Bulk_ImportLines", **table("name users", [(f"7{c.round}", bare(names[0]))]))
    call("Bulk_RenameUsers", **table("name address", [(names[0], bare(c.fresh("renamed")))]))
    for name, fields in (
        ("Bulk_UpdateUsers", {"values": {"title": "Seller"}, "fields": ["title"]}),
        ("Bulk_ConvertAddresses", {"scheme": "user-id", "dryRun": True}),
        ("Bulk_ExportUsers", {}),
        ("Bulk_ExportContacts", {}),
    ):
        with c.timed(name, "user", c.size):
            read_pages(c, name, where=department, **fields)
    call("Bulk_DeleteUsers", **table("name", ([n] for n in names[1:])))


def read_pages(c: Company, name: str, **fields: Any) -> None:
    page = c.call(name, **fields)
    while page.get("nextPageToken"):
        page = c.call(name, **fields, pageToken=page["nextPageToken"])


def use_rooms_and_guests(c: Company) -> None:
    call, room = functools.partial(timed_call, c), c.fresh("hall")
    call("Room_Create", room=room, owner="u5")
    call("Room_Update", room=room, options={"name": "Hall"}, fields=["name"])
    call("Room_Affiliate", room=room, user="u6", affiliation="admin")
    call("Message_Send, to a room", room=room, text="Hello")
    call("Message_Send, to a team", team="team2", text="Hello")
    call("Room_Destroy", room=room)
    with c.timed("Announcement_Send", "session", len(c.count("session"))):
        c.call("Announcement_Send", text="Hello")
    invitation = call("Guest_Invite", room=MY_ROOM, sponsor=ME)
    call("Guest_Revoke", id=invitation.get("id"))
    guest = guests.admit(c.node, MY_ROOM, ME, c.fresh("Lee")).address
    call("Guest_Get", guest=guest)
    call("Guest_Extend", guest=guest, untilUs=until_us(60))
    call("Guest_SetSponsor", guest=guest, sponsor=COLLEAGUE)
    call("Guest_End", guest=guest)


def wait_for_background(c: Company) -> None:
    """So that an operation pays for the work that it has begun, and the next one does not."""
    wait_drained(c.node, LIMIT_S)
    while True:
        before = cpu_ms(c.node)
        time.sleep(QUIET_S)
        if cpu_ms(c.node) - before < QUIET_MS:
            return


def use_walls(c: Company) -> None:
    """Any wall may decide the side of any room, so each change of the walls checks them all."""
    user, rooms = f"u{60 + c.round}", len(c.count("room"))
    wall = {"name": "new", "team": "team3", "otherTeam": "team4"}
    with c.timed("Wall_Preview", "room", rooms):
        c.call("Wall_Preview", **wall)
    with c.timed("Wall_Add", "room", rooms):
        c.call("Wall_Add", **wall)
        wait_for_background(c)
    c.call("Team_Change", team="team3", leaving=[user])
    wait_for_background(c)
    timed_call(c, "Wall_Release", user=user)
    with c.timed("Wall_Remove", "room", rooms):
        c.call("Wall_Remove", name="new")
        wait_for_background(c)


def use_the_audit_log(c: Company) -> None:
    """It has no index of words."""
    count, token = 0, ""
    while token or not count:
        page = c.call("AuditRecord_List", pageSize=1000, pageToken=token)
        count, token = count + len(page["records"]), page.get("nextPageToken", "")
    with c.timed("AuditRecord_List, by a rare text", "record", count):
        read_pages(c, "AuditRecord_List", text="no record has this")


def use_compliance(c: Company) -> None:
    call, user = functools.partial(timed_call, c), f"u{60 + c.round}"
    call("Archive_Keep", users=[user], policy="30")
    call("Retention_Shorten", users=[user], confirm=True)
    call("Retention_Preview, of a user", users=[user], policy="10")
    with c.timed("Retention_Preview, of the cluster", "user", c.size):
        c.call("Retention_Preview", setting="archive.days", value="10")
    call("Archive_Purge", user=user)
    call("Hold_Place", caseName="new", reason="a case", users=[user])
    call("Hold_Release", caseName="new", users=[user], confirm=True)
    use_walls(c)
    use_the_audit_log(c)
    crossing = call("Crossing_Admit", user="u19", room=WALLED_ROOM, reason="x", untilUs=until_us(1))
    call("Crossing_Revoke", id=crossing.get("id"))
    news = c.fresh("news")
    c.call("Room_Create", room=news, owner="u5", options={"moderated": True}, fields=["moderated"])
    call("Crossing_Exempt", room=news, reason="news")
    with c.timed("Crossing_Export", "crossing", len(c.count("case"))):
        c.call("Crossing_Export", withEnded=True)
    first, second = c.call("Review_List", pageSize=2)["reviews"]
    call("Review_Get", id=first["id"])
    call("Review_Close", id=first["id"], note="Harmless")
    call("Review_Remove", id=second["id"], note="A tip")
    # Like any retraction, it searches the conversation from its end, in steps of the log.
    with c.timed("Review_Remove, its retraction", "later message", len(c.count("review"))):
        wait_for_background(c)
    call("Compliance_StartSearch", criteria={"words": RARE_WORD})
    export = call("Compliance_OpenExport", criteria={"words": RARE_WORD})
    with c.timed("Compliance_ReadExport"):
        offset = 0
        while not export.get("isLast"):
            offset += len(base64.b64decode(export.get("data", "")))
            export |= {"data": ""} | c.call("Compliance_ReadExport", id=export["id"], offset=offset)
    with c.timed("Compliance_Search, a word of two letters", "message", MESSAGES_EACH * c.size):
        read_pages(c, "Compliance_Search", criteria={"words": "qx"})
    owner = signed_in(c.node, COLLEAGUE, has_presence=False)
    link = uploads.upload(c.node, owner, b"plan").split("/")[-2]
    owner.leave()
    call("SharedFile_List, by link", link=link)
    call("SharedFile_Remove", link=link)
    call("SharedFile_Restore", link=link)


def use_the_cluster(c: Company) -> None:
    call = functools.partial(timed_call, c)
    call("Setting_Set", name="block.max", value=str(500 + c.round))
    call("Log_SetLevel", level="warn")
    call("Node_CreateToken")
    call("Peer_CreateToken", name=c.fresh("north"))
    call("Oauth_RotateKeys")
    pws.application(c.node, "board")
    call("Pws_Logout", application="board")
    call("ApiToken_Delete", name=call("ApiToken_Create", holder="x", role="viewer").get("name"))
    call("Capture_Start", user="u7")
    call("Capture_Get")
    call("Capture_Stop")
    call("Capture_Delete")
    c.call("User_SetRole", user=COLLEAGUE, role="viewer")
    call("Auth_Login", user=COLLEAGUE, password=PASSWORD.format(COLLEAGUE))
    c.web.cookies.clear()
    call("Auth_Logout")
    for path in ("", "metrics", "openapi.json"):
        with c.timed(f"GET /{path}"):
            c.web.get(f"{c.url}/{path}").raise_for_status()


def run(c: Company) -> None:
    for name, fields in READS.items():
        timed_call(c, name, **fields)
    for use in (use_objects, use_people, use_bulk_jobs, use_rooms_and_guests, use_compliance):
        use(c)
    use_the_cluster(c)
