#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Submits the form of every action in the console with each field filled, and reads it back.

The fields come from the open dialog. So a new one fails here until it
has a value, unless a check box, a choice or a number needs none."""

import dataclasses
import datetime
import json
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from console.console_form import SECRET, enter, inputs, other_value, people, submit
from console.console_page import act, browser, inspect, log_in, section, to_close
from console.console_site import (
    site,
)
from server import DOMAIN, PASSWORD, ROOT
from telephony.provisioning import ctl_json


@dataclasses.dataclass
class Form:
    operation: str
    page: str
    values: dict  # of the text fields
    read: tuple  # the command whose output has the values
    shown: tuple = ()  # what it must have instead, where they are stored in another form
    within: str = "main"
    button: str = ""  # if the operation has several


def actions():
    deck, ann = f"deck@conference.{DOMAIN}", f"ann@{DOMAIN}"
    day = f"{datetime.date.today() + datetime.timedelta(9)}"
    names = {"users": ["eve"], "teams": ["spare"], "rooms": ["hall"]}
    entry = {
        "firstName": "Flo",
        "lastName": "Ray",
        "mail": "flo@b.test",
        "department": "Sales",
        "telephoneNumber": "1003",
    }
    options = {
        "name": "The deck",
        "description": "About it",
        "subject": "Today",
        "language": "de",
        "password": SECRET,
        "presenceBroadcast": "moderator,participant",
        "maxOccupants": 77,
        "persistent": True,
    }
    return [
        Form("ApiTokenService_Create", "access", {"holder": "a bot"}, ("apitoken", "list")),
        Form(
            "AdminCertificateService_Create",
            "access",
            {"holder": "a person"},
            ("admincert", "list"),
        ),
        Form(
            "AnnouncementService_Send",
            "announcements",
            {"subject": "Hello", "text": "To all"},
            ("announce", "list"),
            within=section("Message of the day"),
        ),
        Form(
            "MessageService_Send",
            f"user/{ann}",
            {"text": "From the console"},
            ("compliance", "search", "console"),
        ),
        Form(
            "ArchiveService_Keep",
            "retention",
            names | {"policy": "days", "days": 77},
            ("archive", "list"),
            ("eve@", "spare", "hall@", "77"),
        ),
        Form(
            "HoldService_Place",
            "holds",
            names | {"caseName": "C-1", "reason": "A claim"},
            ("hold", "list"),
        ),
        Form(
            "CaptureService_Start",
            "capture",
            {"user": "ann", "address": "", "seconds": 77},
            ("capture", "show"),
            (ann,),
        ),
        Form("CaptureService_Stop", "capture", {}, ("capture", "show")),
        Form(
            "CaptureService_Start",
            "capture",
            {"user": "", "address": "127.0.0.9"},
            ("capture", "show"),
        ),
        Form(
            "ContactGroupService_AddTeam",
            "contact-groups",
            {"team": "spare"},
            ("contact-group", "list"),
        ),
        Form(
            "ContactGroupService_Assign",
            f"user/cy@{DOMAIN}",
            {"name": "spare", "directory": ""},
            ("contact-group", "list", "--user", "cy"),
        ),
        Form(
            "CrossingService_Admit",
            "walls",
            {"user": "ben", "room": "deck", "reason": "A deal", "lastDay": day},
            ("crossing", "list"),
            ("ben@", "deck@", "A deal"),
        ),
        Form(
            "CrossingService_Exempt",
            "walls",
            {"room": "news", "reason": "For everybody"},
            ("crossing", "list"),
        ),
        Form(
            "WallService_Add",
            "walls",
            {"name": "outside", "team": "crew", "otherTeam": "", "domains": ["b.test", "c.test"]},
            ("wall", "list"),
        ),
        Form(
            "WallService_Add",
            "walls",
            {"name": "inside", "team": "desk", "otherTeam": "spare", "domains": []},
            ("wall", "list"),
        ),
        Form("DeletionService_Restore", "deleted", {"newName": "back"}, ("user", "list")),
        Form("LogService_SetLevel", "logs", {"level": "debug", "module": "sip"}, ("audit",)),
        Form("PeerService_CreateToken", "peers", {"name": "west"}, ("audit",)),
        Form(
            "RoomService_Create",
            "rooms",
            {"room": "new", "name": "A new room", "owner": "Ann Lee", "teams": ["crew"]},
            ("room", "show", "new"),
            ("A new room", ann, "crew"),
        ),
        Form(
            "RoomService_Update",
            f"room/{deck}",
            options,
            ("room", "show", "deck"),
            ("The deck", "About it", "Today", '"de"', "77"),
            "main section:first-of-type",
        ),
        Form(
            "RoomService_Update",
            f"room/{deck}",
            {"addTeams": ["twin"]},
            ("room", "show", "deck"),
            within=section("Teams"),
        ),
        Form(
            "RoomService_Affiliate",
            f"room/{deck}",
            {"user": "cy", "affiliation": "admin"},
            ("room", "show", "deck"),
            within="main header",
        ),
        Form(
            "RoomService_Destroy", f"room/old@conference.{DOMAIN}", {"reason": "Unused"}, ("audit",)
        ),
        Form(
            "SettingService_Set",
            "settings/roster.max",
            {"value": 777},
            ("setting", "get", "roster.max"),
            button="Edit",
        ),
        Form(
            "TeamService_Change",
            "teams",
            {"team": "fresh", "joining": ["eve"]},
            ("team", "show", "fresh"),
            ("eve@",),
        ),
        Form(
            "TeamService_Change",
            "team/fresh",
            {"joining": ["cy"]},
            ("team", "show", "fresh"),
            button="Add users",
        ),
        Form("TeamService_SetRole", "team/fresh", {"role": "auditor"}, ("team", "list")),
        Form(
            "TeamService_Link",
            "team/spare",
            {"other": "twin"},
            ("room", "show", "deck"),
            ("spare",),
        ),
        Form(
            "EndUserService_Create",
            "users",
            entry | {"name": "flo", "password": SECRET, "featureGroupTemplate": "known"},
            ("user", "show", "flo", "--entry"),
            (*entry.values(), "known"),
        ),
        Form(
            "RosterService_Link",
            f"user/flo@{DOMAIN}",
            {"contact": "Ann Lee"},
            ("user", "roster", "flo"),
            (ann,),
        ),
        Form(
            "UserService_SetRole", f"user/flo@{DOMAIN}", {"role": "viewer"}, ("user", "show", "flo")
        ),
        Form(
            "UserService_SetPassword",
            f"user/flo@{DOMAIN}",
            {"password": f"{SECRET}2"},
            ("audit",),
            ("set the password",),
        ),
        Form(
            "EndUserService_Update",
            f"user/flo@{DOMAIN}",
            {"address": f"florence@{DOMAIN}"},
            ("user", "list"),
            button="Rename",
        ),
        Form(
            "UserService_Remove",
            f"user/florence@{DOMAIN}",
            {"erase": True},
            ("audit",),
            ("erased the user",),
        ),
        Form("HoldService_Release", "holds", {"all": True}, ("audit",), ("released holds",)),
    ]


# The forms that store nothing, or need another site, and the scripts that submit them.
ELSEWHERE = {
    "BulkService_RebalanceUsers": "console.py",
    "BulkService_UpdateListedUsers": "console_checklist.py",
    "CalendarService_Refresh": "console_objects.py",
    "ClusterService_Initialize": "console.py",
    "CrossingService_Export": "crossings.py",
    "GuestService_Extend": "guest_life.py",
    "GuestService_Invite": "guest_life.py",
    "GuestService_SetSponsor": "guest_life.py",
    "LdapService_Sync": "console_objects.py",
    "NodeService_Join": "console.py",
    "PeerService_Add": "console.py",
    "RuleTrialService_Try": "content_rules.py",
    "SecondFactorService_Disable": "second_factor.py",
    "UserService_List": "console_checklist.py",
    "WallService_Test": "walls.py",
}


def submit_action(page, form):
    """Returns the faults."""
    page.go(form.page)
    page.click(f"{form.within} [data-action={form.operation}]:has-text('{form.button}')")
    typed = []
    for name, field in inputs(page).items():
        value = form.values.get(name, other_value(field))
        expect(value is not None, form.operation, "has no value for", name)
        enter(page, field, value)
        typed += [value] if name in form.values and not isinstance(value, list | bool) else []
        typed += value if isinstance(value, list) else []
    for confirm in page.texts("dialog .confirm"):
        page.type("dialog .confirm input", confirm.split()[1])
    if refusal := submit(page):
        return [f"{form.operation} {refusal}"]
    stored = json.dumps(ctl_json(site().central, *form.read))
    return [
        f"{form.operation}: {form.read} lacks {text}"
        for text in map(str, form.shown or typed)
        if text not in stored
    ]


@case
def every_field_of_every_action_is_stored():
    people()
    with browser().open(site().central) as page:
        faults = [fault for form in actions() for fault in submit_action(page, form)]
    expect(not faults, *(f"\n{fault}" for fault in faults))


@case
def no_form_is_left_out():
    forms = set()
    for path in (ROOT / "admin/console/web/pages").glob("*.tsx"):
        for props in re.findall(r"(?s)<Action\b.*?\n *\/>", path.read_text()):
            forms.update(re.findall(r' id="(\w+)"', props) if " ask=" in props else [])
    missing = forms - {form.operation for form in actions()} - ELSEWHERE.keys()
    expect(len(forms) > 25 and not missing, sorted(missing))


@case
def a_form_is_checked_and_shows_a_refusal_at_its_field():
    people()
    invalid = (
        "[...document.querySelectorAll('dialog :is(input, textarea):invalid')].map((i) => i.name)"
    )
    with browser().open(site().central) as page:
        page.go("walls")
        page.press("main", "Test a contact")
        expect(page.texts("dialog label.required") == ["Sender", "Recipient"])
        page.fill("dialog", {"Sender": "  "})
        wait_for("the check", lambda: page.evaluate(invalid) == ["from", "to"])
        page.fill("dialog", {"Sender": "Ann Lee", "Recipient": "ben"})
        page.click("dialog [type=submit]")
        page.see("dialog [role=status]", "known")
        page.press("dialog", "Close")

        page.go("backups")
        page.press(section("Backup schedules"), "Add")
        page.fill(
            "dialog", {"Name": "a", "Target": "/a", "Passphrase": SECRET, "Start time": "soon"}
        )
        page.click("dialog [type=submit]")
        page.see(".field:has([name=startTime][aria-invalid=true]) [role=alert]", "“Start time”")
        expect(page.evaluate("document.activeElement.name") == "startTime")
        inspect(page, "refused-field", is_strict=True)


@case
def people_and_rooms_are_found_by_their_names():
    people()
    node = site().central
    for number in range(10):
        node.ctl(
            "user",
            "add",
            f"leeds{number}",
            "--entry",
            "--first-name",
            "Ann",
            "--last-name",
            f"Leeds{number}",
        )
    node.ctl("room", "add", "ben", "ann")
    with browser().open(node) as page:
        page.go("holds")
        act(
            page,
            "main",
            "Place a hold",
            {"Case": "C-2", "Reason for the hold": "A claim", "Users": "Ann Lee", "Rooms": "ben"},
        )
        held = json.dumps(ctl_json(node, "hold", "list", "--search", "C-2"))
        expect(
            f"ann@{DOMAIN}" in held and "ben@conference" in held and f"ben@{DOMAIN}" not in held,
            held,
        )
        page.go("files")
        page.type("main input[type=search] >> nth=0", "Ann Lee")
        wait_for(
            "the list",
            lambda: f"ann@{DOMAIN}" in node.ctl("audit", "SharedFileService/List").stdout,
        )
        page.choose("main select", "link")
        page.see("main", "No files.")
        expect(not page.texts("main [role=alert]"))


@case
def the_help_desk_is_offered_no_change_of_an_administrator():
    people()
    node = site().central
    node.add_users("desk", "boss")
    node.ctl("user", "role", "desk", "helpdesk")
    node.ctl("user", "role", "boss", "admin")
    changes = {"Set password", "Disable", "Rename", "Edit"}
    with browser().open(node, None) as page:
        log_in(page, "desk", PASSWORD.format("desk"))
        page.see(".menu a", "Users")
        for user, offered in (("ben", changes), ("boss", set())):
            page.go(f"user/{user}@{DOMAIN}")
            expect(changes & set(page.texts("main button")) == offered, user)
        page.resize(1280, 800)
        page.go("users")
        cut = "[...document.querySelectorAll('.scroll')].some((s) => s.scrollWidth > s.clientWidth)"
        expect(not page.evaluate(cut), "the list is cut off")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
