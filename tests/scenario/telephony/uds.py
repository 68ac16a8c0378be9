#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""UDS and the service profile files of a central cluster without a telephony cluster."""

import functools
import pathlib
import sys
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import tokens
from server import DOMAIN, PASSWORD, Server, old_default
from telephony.provisioning import (Axl, add_app_user, ctl_json, get_xml, im_servers, login_of,
                                    uds_url, web_session)
from wire import signed_in

PEOPLE = {
    "Erin": (
        "--first-name",
        "Érin",
        "--last-name",
        "van <Dijk>",
        "--mail",
        "erin@mail.test",
        "--directory-uri",
        "e.dijk@im.test",
        "--telephone-number",
        "+1 (555) 010-2000",
    ),
    "frank": ("--first-name", "Frank", "--last-name", "Vance"),
    "away": ("--home-cluster", "false"),
    "gone": ("--last-name", "Vanished", "--disabled"),
}


@functools.cache
def node():
    server = Server().start()
    for name, options in PEOPLE.items():
        server.ctl(
            "user",
            "add",
            "--entry",
            name,
            *options,
            "--password-stdin",
            stdin=PASSWORD.format(name.lower()),
        )
    return server


@functools.cache
def session():
    return web_session(node())


def close():
    if node.cache_info().currsize:
        node().close()


def get(path, **options):
    return get_xml(session(), uds_url(node(), path), **options)


def status(path, method="GET", **options):
    return session().request(method, uds_url(node(), path), timeout=60, **options).status_code


def search(**params):
    return [user.findtext("userName") for user in get("users", params=params)]


@case
def discovery():
    expect(get("version").findtext("version") == get("servers").get("version") == "14.0.1")
    expect([server.text for server in get("servers")] == [node().address])
    for query in (
        "username=erin",
        "username=ERIN",
        "email=Erin%40mail.test",
        "email=e.dijk@im.test",
        "useridentifier=erin@mail.test",
    ):
        answer = get(f"clusterUser?{query}")
        expect(answer.find("result").get("uri") == uds_url(node(), "user/Erin"), query)
        expect(answer.findtext("homeCluster") == node().address)
        expect(answer.find("homeCluster").get("serversUri") == uds_url(node(), "servers"))
    for name in ("nobody", "away", "gone", "*", "%3C%22", "x" * 5000):
        expect(
            get(f"clusterUser?username={name}").find("result").attrib == {"found": "false"}, name
        )
    for link in get("options"):
        expect(get_xml(session(), link.get("uri")).tag == link.tag)


@case
@old_default(node, "uds.require_authentication")
def bad_requests():
    for path, wanted in (
        ("clusterUser", 400),
        ("clusterUser?username=%ff", 400),
        ("clusterUser?username=a&username=b", 400),
        ("users?max=-1", 400),
        ("users?name=" + "x" * 300, 400),
        ("nothing", 404),
        ("options/x", 404),
        ("private/users", 405),
    ):
        expect(status(path) == wanted, path, status(path))
    expect(status("private/users", "POST", data="<a>", auth=login_of("erin")) == 400)
    expect(status("private/users", "POST", data="x" * 300000, auth=login_of("erin")) == 413)


@case
@old_default(node, "uds.require_authentication")
def directory_search():
    for params, wanted in (
        ({"name": "van"}, ["Erin", "frank"]),
        ({"name": "ÉR van"}, ["Erin"]),
        ({"last": "vanc"}, ["frank"]),
        ({"first": "van"}, []),
        ({"username": "ER"}, ["Erin"]),
        ({"email": "e.d"}, ["Erin"]),
        ({"number": "1555"}, ["Erin"]),
        ({"numberlast": "2000"}, ["Erin"]),
        ({"number": "abc"}, []),
        ({"name": "van", "username": "f"}, ["frank"]),
    ):
        expect(search(**params) == wanted, params, search(**params))
    page = get("users?name=van&start=1&max=9999")
    counts = [page.get(k) for k in ("start", "requestedCount", "returnedCount", "totalCount")]
    expect(counts == ["1", "500", "1", "2"], counts)
    expect(get("users?username=erin").findtext("user/lastName") == "van <Dijk>")
    answer = session().post(
        uds_url(node(), "private/users"),
        auth=login_of("erin"),
        timeout=60,
        data="<users><user><email>erin@mail.test</email></user><userName>FRANK</userName>"
        "<userName>gone</userName><userName>nobody</userName></users>",
    )
    found = [user.findtext("userName") for user in ElementTree.fromstring(answer.content)]
    expect(found == ["Erin", "frank"], answer.text)

    node().ctl("setting", "set", "uds.require_authentication", "true")
    expect(get("version").findtext("capabilities/usersResourceAuthEnabled") == "true")
    expect((status("users"), status("users", auth=login_of("erin"))) == (401, 200))
    node().ctl("setting", "set", "uds.require_authentication", "false")


def xmpp_search(wire, field, text):
    query = f"<query xmlns='jabber:iq:search'><{field}>{text}</{field}></query>"
    items = wire.ask(query, "set", DOMAIN).iter("{jabber:iq:search}item")
    return [item.get("jid").partition("@")[0] for item in items]


def admin_search(text):
    users = ctl_json(node(), "user", "search", text)["users"]
    return [user["user"].partition("@")[0] for user in users]


@case
@old_default(node, "uds.require_authentication")
def every_interface_finds_names_and_numbers():
    for name, options in (
        ("hong", ("--last-name", "홍", "--first-name", "길동", "--mail", "gd@corp.test")),
        ("kim", ("--display-name", "김민수", "--mobile-number", "+82 10-1234-5678")),
        ("lee", ("--display-name", "이 서연", "--pager-number", "02-555-0199")),
        ("quill", ("--middle-name", "Xavier", "--address", f"plume@{DOMAIN}")),
    ):
        node().ctl("user", "add", "--entry", name, *options)
    wire = signed_in(node(), "frank")
    wire.ask("<vCard xmlns='vcard-temp'><NICKNAME>Turbo</NICKNAME></vCard>", "set")
    for parameter, text, wanted in (
        ("name", "홍길동", ["hong"]),
        ("name", "홍길", ["hong"]),
        ("name", "길동 홍", ["hong"]),
        ("name", "민수", ["kim"]),
        ("name", "김 민수", ["kim"]),
        ("name", "이서연", ["lee"]),
        ("name", "김길동", []),
        ("name", "turb", ["frank"]),
        ("email", "GD@corp", ["hong"]),
        ("number", "010-1234-5678", ["kim"]),
        ("number", "0082 (0)10 1234", ["kim"]),
        ("number", "+44 10 1234 5678", []),
        ("number", "+82 2 555 0199", ["lee"]),
        ("numberlast", "0199", ["lee"]),
    ):
        found = search(**{parameter: text}), xmpp_search(wire, "name", text), admin_search(text)
        expect(found == (wanted,) * 3, text, found)
    for text in ("xav", "quill", "plume"):
        found = search(name=text), xmpp_search(wire, "name", text), admin_search(text)
        expect(found == (["quill"], ["plume"], ["plume"]), text, found)
    node().ctl("user", "add", "--entry", "zed", "--first-name", "Plumeria")
    expect(search(name="plume") == ["zed", "quill"], "a match in the address comes last")
    expect(admin_search("vanish") == ["gone"] and not xmpp_search(wire, "last", "vanish"))

    node().ctl("user", "rename", "quill", f"feather@{DOMAIN}")
    node().ctl("user", "remove", "zed", "--yes")
    node().ctl("user", "update", "hong", "--first-name", "길순")
    for text, wanted in (("plume", []), ("xav", ["feather"]), ("길동", []), ("길순", ["hong"])):
        expect(admin_search(text) == wanted, text, admin_search(text))
    wire.leave()


@case
def axl_finds_users_through_the_index():
    node().add_users("plain")
    node().ctl("user", "link", "plain", "frank")
    add_app_user(node(), "axl", "axl")
    axl = Axl(node())
    for criteria, wanted in (
        ({"lastName": "VAN%"}, ["Erin", "frank", "gone"]),
        ({"lastName": "van_e"}, ["frank"]),
        ({"lastName": "%ance", "userid": "frank"}, ["frank"]),
        ({"userid": "plai"}, []),
    ):
        found = axl.listUser(searchCriteria=criteria, returnedTags={"userid": ""})
        expect([user.findtext("userid") for user in found] == wanted, criteria)
    (plain,) = axl.rows("select pkid, xcp_user_id from enduser where userid = 'plain'")
    expect(ctl_json(node(), "user", "show", "--entry", f"{{{plain['pkid']}}}")["name"] == "plain")
    expect(get(f"user/{plain['pkid']}", auth=login_of("plain")).findtext("userName") == "plain")
    expect(status(f"user/{plain['pkid']}", auth=login_of("frank")) == 403)
    for table, column, test, count in (
        ("enduser", "userid", "= 'Erin'", 1),
        ("enduser", "userid", "= 'erin'", 0),
        ("enduser", "userid", "in ('Erin', 'frank', 'nobody')", 2),
        ("enduser", "lastname", "like 'van%'", 3),
        ("enduser", "lastname", "like '%ance'", 1),
        ("enduser", "lastname", "= 'Vance' or userid = 'Erin'", 2),
        ("enduser", "telephonenumber", "= '+1 (555) 010-2000'", 1),
        ("enduser", "pkid", f"= '{plain['pkid']}'", 1),
        ("rosters", "user_id", f"= {plain['xcp_user_id']}", 1),
    ):
        # The unary plus keeps SQLite from using an index.
        found, scanned = (axl.rows(f"select * from {table} where {c}{column} {test}") for c in " +")
        expect(found == scanned and len(found) == count, column, test, found, scanned)


@case
@old_default(node, "uds.require_authentication")
def the_setting_restricts_the_search():
    node().ctl("user", "role", "frank", "viewer")
    callers = (None, login_of("erin"), login_of("frank"))
    for who, wanted in (("nobody", [403] * 3), ("admins", [401, 403, 200]), ("all", [200] * 3)):
        node().ctl("setting", "set", "search.allowed", who)
        found = [status("users?name=van", auth=auth) for auth in callers]
        expect(found == wanted, who, found)
    node().ctl("user", "role", "frank", "none")


@case
def users_read_their_own_resource():
    user = get("user/ERIN", auth=login_of("erin"))
    expect(user.findtext("userName") == "Erin" and user.findtext("accountType") == "local")
    expect(user.find("homeCluster").get("enableImAndPresence") == "true")
    expect(user.findtext("remoteDestinationLimit") == "4")
    expect(
        get(f"user/{user.findtext('id')}", auth=login_of("erin")).findtext("email")
        == "erin@mail.test"
    )
    for link in user.findall("*[@uri]"):
        expect(get_xml(session(), link.get("uri"), auth=login_of("erin")).tag == link.tag)
    for path, auth, wanted in (
        ("user/erin", None, 401),
        ("user/erin", ("erin", ""), 401),
        ("user/erin", ("erin", "wrong"), 401),
        ("user/gone", login_of("gone"), 401),
        ("user/frank", login_of("erin"), 403),
        ("user/nobody", login_of("erin"), 404),
        ("user/erin/nothing", login_of("erin"), 404),
    ):
        expect(status(path, auth=auth) == wanted, path, auth)


@case
def bearer_tokens():
    tokens.enable(node())
    granted = tokens.get_tokens(node(), "erin")
    bearer = {"Authorization": f"Bearer {granted['access_token']}"}
    expect(get("user/erin", headers=bearer).findtext("userName") == "Erin")
    expect(
        status("user/erin", headers={"Authorization": f"Bearer {granted['refresh_token']}"}) == 401
    )
    expect(
        status(
            "user/erin/credentials",
            "PUT",
            headers=bearer,
            data="<credentials><password>stolen</password></credentials>",
        )
        == 403
    )


@case
def users_change_their_own_data():
    node().add_users("hanna")

    def put(path, body, auth=None):
        return status(path, "PUT", data=body, auth=auth or login_of("hanna"))

    expect(put("user/hanna", "<user><pager>1</pager><homeNumber>2</homeNumber></user>") == 200)
    expect(put("user/hanna", "<user><pager/></user>") == 200)
    user = get("user/hanna", auth=login_of("hanna"))
    expect((user.findtext("pager"), user.findtext("homeNumber")) == ("", "2"))
    expect(put("user/hanna", "<user><email>erin@mail.test</email></user>") == 400)
    expect(put("user/erin", "<user><pager/></user>") == 403)
    expect(put("user/away", "<user><pager/></user>", login_of("away")) == 403)
    expect(put("user/hanna/credentials", "<credentials><password/></credentials>") == 400)
    new = "4 owls fly"
    body = f"<credentials><password>{new}</password></credentials>"
    expect(put("user/hanna/credentials", body) == 200)
    logins = login_of("hanna"), ("hanna", new)
    expect([status("user/hanna", auth=a) for a in logins] == [401, 200])


@case
def t6_profile_lookup_order():
    expect(
        im_servers(node(), "frank") == [node().address], "without a profile: the cluster's nodes"
    )
    for name, host in (("a", "a.example"), ("b", "2001:db8::1"), ("c", "192.0.2.3")):
        node().ctl("ucservice", "add", name, "--host", host)
    node().ctl(
        "ucservice",
        "add",
        "mail",
        "--host",
        "vm.example",
        "--service-type",
        "voicemail",
        "--port",
        443,
        "--protocol",
        "https",
    )
    node().ctl("profile", "add", "old", "--im-primary", "c", "--default")
    note = node().ctl(
        "profile", "add", "all", "--im-primary", "a", "--im-secondary", "b", "--default"
    )
    expect("old is no longer the default" in note.stdout, note.stdout)
    expect(im_servers(node(), "frank") == ["a.example", "2001:db8::1"])
    node().ctl("user", "update", "frank", "--service-profile", "old")
    expect(im_servers(node(), "frank") == ["192.0.2.3"])
    node().ctl("profile", "update", "old", "--im-primary", "", "--voicemail", "mail")
    expect(im_servers(node(), "frank") == ["a.example", "2001:db8::1"])

    url = get("user/frank", auth=login_of("frank")).findtext("serviceProfile/uri")
    profile = get_xml(session(), url)
    expect([e.text for e in profile.find("Voicemail/Primary")] == ["vm.example", "443", "HTTPS"])
    expect(profile.findtext("IMandPresence/Backup1/Port") == "8443")
    expect(
        profile.findtext("CTI/Backup2/Address") == ""
        and profile.findtext("Directory/UseUDS") == "true"
    )
    for name in ("SPnone.cnf.xml", "SP.cnf.xml", "SPDefault.xml", "jabber-config.xml"):
        expect(
            session().get(f"https://{node().address}:6972/{name}", timeout=60).status_code == 404
        )


@case
def t25_profiles_name_their_prerequisite():
    node().ctl(
        "ucservice",
        "add",
        "im",
        "--host",
        "im.example",
        "--product-type",
        "IM and Presence Service",
    )
    node().ctl("profile", "add", "used", "--im-primary", "im")
    for arguments, words in (
        (("profile", "add", "p", "--im-primary", "absent"), "presencectl ucservice add absent"),
        (("profile", "add", "p", "--im-secondary", "im"), "needs a primary"),
        (("profile", "add", "p", "--im-primary", "im", "--im-secondary", "im"), "named twice"),
        (("profile", "add", "p", "--cti", "im"), "has the type IM and Presence"),
        (
            ("user", "update", "frank", "--service-profile", "absent"),
            "presencectl profile add absent",
        ),
        (("ucservice", "add", "s", "--host", "https://x/"), "host"),
        (("ucservice", "add", "s", "--host", "x", "--product-type", "Other"), "product_type"),
        (("ucservice", "remove", "im", "--yes"), "used"),
    ):
        done = node().ctl(*arguments, may_fail=True)
        expect(done.returncode == 1 and words in done.stderr, arguments, done.stderr)


@case
def lookups_without_a_login_are_limited():
    wait_for(
        "rate limit", lambda: any(status("clusterUser?username=x") == 429 for _ in range(100)), 300
    )
    expect(status("users", auth=login_of("erin")) == status("version") == 200)
    node().ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
    expect(all(status("clusterUser?username=x") == 200 for _ in range(50)))


if __name__ == "__main__":
    sys.exit(cases.main(close))
