# SPDX-License-Identifier: Apache-2.0
"""The administrator's operations of the random walk. Each takes the site and a random.Random."""

import urllib.parse

from cases import expect
from faults import walk_values as values
from faults.walk_site import LDAP_USERS, LIMIT_S, STANZA_MAX, USER_PASSWORD, Refused, User, pick
from peering.peers import wait_drained
from server import DOMAIN
from telephony.provisioning import web_session
from users.slapd import GROUPS, person_dn

USER_ID_MAX = 128  # bytes
TEAM_NAME_MAX = 512
FIELD_MAX = 256
MESSAGE_MAX = 10000
USERS_MIN = 6
CHANGED_SETTINGS_MAX = 3  # more would leave too few operations that succeed


def local_user(site, rng):
    return pick(rng, [user for user in site.users if not user.is_at_peer])


def new_name(site, rng, limit=values.JID_PART_MAX):
    return values.name(rng, f"w{next(site.numbers)}", limit)


def user_add(site, rng):
    is_at_peer = 3 * sum(user.is_at_peer for user in site.users) < len(site.users)
    user = User(new_name(site, rng), is_at_peer)
    site.admin(
        site.node(rng, is_at_peer),
        *("user", "add", new_name(site, rng, USER_ID_MAX), "--address", user.jid),
        *("--display-name", values.text(rng, FIELD_MAX), "--password-stdin"),
        stdin=USER_PASSWORD,
    )
    site.users.append(user)


def user_update(site, rng):
    user = pick(rng, site.users)
    field = rng.choice(("first-name", "last-name", "display-name", "title", "department"))
    node = site.node(rng, user.is_at_peer)
    site.admin(node, "user", "update", user.jid, f"--{field}", values.text(rng, FIELD_MAX))


def user_rename(site, rng):
    user, name = pick(rng, site.users), new_name(site, rng)
    site.admin(site.node(rng, user.is_at_peer), "user", "rename", user.jid, f"{name}@{DOMAIN}")
    site.drop_clients(user)
    site.held = [f"{name}@{DOMAIN}" if held == user.jid else held for held in site.held]
    user.local = name


def user_remove(site, rng):
    user = pick(rng, site.users if len(site.users) > USERS_MIN else [])
    erase = rng.choice(((), ("--erase",)))
    site.admin(site.node(rng, user.is_at_peer), "user", "remove", user.jid, "--yes", *erase)
    site.drop_clients(user)
    site.users.remove(user)


def user_move(site, rng):
    user = pick(rng, site.users)
    target = site.cluster.nodes[0] if user.is_at_peer else site.peer
    site.admin(site.node(rng, user.is_at_peer), "user", "move", user.jid, target.name)
    site.drop_clients(user)
    user.is_at_peer = not user.is_at_peer
    wait_drained(site.peer, LIMIT_S)


def user_disable(site, rng):
    user = pick(rng, site.users)
    node = site.node(rng, user.is_at_peer)
    site.admin(node, "user", "disable", user.jid)
    site.drop_clients(user)
    site.insist(node, "user", "enable", user.jid)


def user_link(site, rng):
    user = pick(rng, site.users)
    contact = pick(rng, [u for u in site.users if u.is_at_peer == user.is_at_peer and u != user])
    site.admin(site.node(rng, user.is_at_peer), "user", "link", user.jid, contact.jid)


def session_end(site, rng):
    user = pick(rng, site.clients).user
    site.admin(site.node(rng, user.is_at_peer), "session", "end", user.jid, "--yes")
    site.drop_clients(user)


def team_join(site, rng):
    team = rng.choice([new_name(site, rng, TEAM_NAME_MAX), *site.teams])
    site.admin(site.node(rng), "team", "join", team, local_user(site, rng).jid)
    if team not in site.teams:
        site.teams.append(team)


def team_leave(site, rng):
    site.admin(site.node(rng), "team", "leave", pick(rng, site.teams), local_user(site, rng).jid)


def team_remove(site, rng):
    team = pick(rng, site.teams)
    site.admin(site.node(rng), "team", "remove", team, "--yes")
    site.teams.remove(team)


def archive_subject(site, rng):
    teams = [f"@{team}" for team in site.teams]
    return rng.choice([local_user(site, rng).jid, *teams[:1], *site.rooms[:1]])


def hold(site, rng):
    subject = archive_subject(site, rng)
    site.admin(site.node(rng), "archive", "keep", "hold", subject)
    site.held.append(subject)


def archive_keep(site, rng):
    """Releases the oldest hold, if there is one."""
    subject = site.held.pop(0) if site.held else archive_subject(site, rng)
    policy = rng.choice(("standard", "standard", "off", "forever", 1, 36500))
    site.admin(site.node(rng), "archive", "keep", policy, subject, "--yes")


def archive_purge(site, rng):
    subject = rng.choice([local_user(site, rng).jid, *site.rooms[:1]])
    site.admin(site.node(rng), "archive", "purge", subject, "--yes")


def ldap_sync(site, rng):
    members = [person_dn(uid) for uid in rng.sample(LDAP_USERS, rng.randint(1, len(LDAP_USERS)))]
    site.slapd.replace(f"cn=group{rng.randrange(2)},{GROUPS}", member=members)
    site.slapd.replace(members[0], displayName=values.text(rng, FIELD_MAX))
    site.admin(site.node(rng), "ldap", "sync", "corp")


def contact_group(site, rng):
    arguments = (f"group{rng.randrange(2)}", local_user(site, rng).jid)
    node = site.node(rng)
    site.admin(node, "contact-group", "assign", *arguments)
    if rng.random() < 0.3:
        site.admin(node, "contact-group", "unassign", *arguments)


def room_options(site, rng):
    flag = rng.choice(("listed", "non-anonymous", "archived", "change-subject", "allow-invites"))
    return [
        *(f"--{rng.choice(('name', 'description', 'subject'))}", values.text(rng)),
        f"--{flag}={rng.choice(('true', 'false'))}",
        *("--max-occupants", rng.choice((0, 0, 2, 100000))),
        *(("--team", rng.choice(site.teams)) if site.teams and rng.random() < 0.5 else ()),
    ]


def room_add(site, rng):
    room = f"{new_name(site, rng)}@conference.{DOMAIN}"
    owner = local_user(site, rng).jid
    site.admin(site.node(rng), "room", "add", room, owner, *room_options(site, rng))
    site.rooms.append(room)


def room_update(site, rng):
    site.admin(site.node(rng), "room", "update", pick(rng, site.rooms), *room_options(site, rng))


def room_affiliate(site, rng):
    affiliation = rng.choice(("owner", "admin", "member", "none", "outcast"))
    room, user = pick(rng, site.rooms), local_user(site, rng)
    site.admin(site.node(rng), "room", "affiliate", room, user.jid, affiliation)


def room_remove(site, rng):
    room = pick(rng, site.rooms[1:])
    site.admin(site.node(rng), "room", "remove", room, "--yes")
    site.rooms.remove(room)


def message_send(site, rng):
    targets = [("--user", local_user(site, rng).jid)]
    targets += [("--team", team) for team in site.teams[:1]]
    targets += [("--room", room) for room in site.rooms[:1]]
    text = values.text(rng, MESSAGE_MAX)
    site.admin(site.node(rng), "message", "send", "-", *rng.choice(targets), stdin=text)


def announce(site, rng):
    when = rng.choice(((), ("--daily",), ("--welcome",)))
    site.admin(site.node(rng), "announce", "send", values.text(rng, MESSAGE_MAX), *when)


def restore_settings(site, rng, kept=0):
    while len(site.settings) > kept:
        is_at_peer, name = next(iter(site.settings))
        value = STANZA_MAX if name == "xmpp.stanza_max" else "--default"
        site.insist(site.node(rng, is_at_peer), "setting", "set", name, value, "--yes")
        del site.settings[is_at_peer, name]


def setting(site, rng):
    restore_settings(site, rng, CHANGED_SETTINGS_MAX - 1)
    name, limits = rng.choice(sorted(values.setting_limits().items()))
    value, is_at_peer = rng.choice(limits), rng.random() < 0.2
    site.admin(site.node(rng, is_at_peer), "setting", "set", name, value, "--yes")
    site.settings[is_at_peer, name] = value


def read(site, rng):
    user = local_user(site, rng).jid
    commands = [
        ("user", "show", user),
        ("user", "roster", user),
        ("user", "search", values.text(rng, FIELD_MAX)),
        ("session", "list"),
        ("compliance", "search", "--user", user, "--limit", 10),
        ("audit",),
        *[("room", "show", room) for room in site.rooms[:1]],
        *[("team", "show", team) for team in site.teams[:1]],
    ]
    site.admin(site.node(rng), *rng.choice(commands))


def http_read(site, rng):
    node = site.node(rng)
    user = urllib.parse.quote(local_user(site, rng).jid, safe="")
    path = rng.choice(("users", f"users/{user}", "rooms", "teams", "sessions", "peers"))
    with web_session(node) as session:
        answer = session.get(
            f"https://{node.address}:9443/v1/{path}",
            cert=(node.pki / "admin.pem", node.pki / "admin.key"),
            timeout=LIMIT_S,
        )
    expect(answer.status_code != 500, path, answer.text)
    if not answer.ok:
        raise Refused(f"HTTP {answer.status_code} {path}")


WEIGHTS = {
    user_add: 2,
    user_link: 3,
    team_join: 2,
    archive_keep: 2,
    setting: 4,
    read: 3,
    **dict.fromkeys((user_update, user_rename, user_remove, user_move, user_disable), 1),
    **dict.fromkeys((session_end, team_leave, team_remove, hold, archive_purge), 1),
    **dict.fromkeys((ldap_sync, contact_group, message_send, announce, http_read), 1),
    **dict.fromkeys((room_add, room_update, room_affiliate, room_remove), 1),
}
