# SPDX-License-Identifier: Apache-2.0
"""SIP, the SOAP interfaces, UDS, SCIM, OAuth, webhooks and the web client's files in growth.py."""

import re

from cases import expect
from growth_company import ME, Company
from login import tokens
from messages import uploads
from people import bare
from server import PASSWORD, ROOT, free_address
from sip import agent, pws
from telephony import epas
from telephony.provisioning import Axl, login_of, uds_url, web_session

# The tables of operations: a file, and what finds the names in it.
TABLES = {
    "AXL": ("node/soap/axl/axl_action.c", r'\{"(\w+)", axl_'),
    "EPASSoap": ("node/soap/epas/epas_operations.c", r'\{"([\w-]+)", epas_\w+, "'),
    "UDS": ("node/web/uds/uds_routes.c", r'\{"(\w+)", "([\w/]+)", UDS_'),
    "PWS": ("proto/pws/pws_request.c", r'\{"[A-Z]+", "[\w/]+", [\w"]+, PWS_(\w+),'),
}
UNTIMED = {
    **dict.fromkeys(("AXL doLdapSync", "AXL getLdapSyncStatus"), "needs a directory; ldap_sync.py"),
    **dict.fromkeys(
        ("AXL getTokenKeys", "AXL getRevocations", "AXL getUserLogins", "AXL setCentralProfile"),
        "between a telephony cluster and a central one; deployment.py",
    ),
}


def operations(_: Company) -> set[str]:
    return {
        " ".join((interface, *found.groups()))
        for interface, (path, pattern) in TABLES.items()
        for found in re.finditer(pattern, (ROOT / path).read_text())
    }


def use_sip(c: Company) -> None:
    with agent.Agent(c.node, ME, "tls", PASSWORD.format(ME)) as phone:
        with c.timed("SIP REGISTER"):
            phone.register()
        with c.timed("SIP PUBLISH"):
            phone.publish(agent.pidf(ME), expires=60)
        with c.timed("SIP SUBSCRIBE"):
            dialog = phone.subscribe("u1")
            dialog.next()
        with c.timed("SIP MESSAGE"):
            expect(phone.message("u1", "Hello").status in (200, 202))
        dialog.refresh(0)
        phone.register(0)


def use_axl(c: Company) -> None:
    axl, user, line = Axl(c.node), c.fresh("axl"), {"pattern": f"8{c.round}"}
    page = {"returnedTags": {"userid": ""}, "first": 10}
    for name, tags in {
        "getCCMVersion": {},
        "doAuthenticateUser": {"userid": ME, "password": PASSWORD.format(ME)},
        "addUser": {"user": {"userid": user, "lastName": "New"}},
        "getUser": {"userid": user},
        "updateUser": {"userid": user, "lastName": "Changed"},
        "listUser, a page": {"searchCriteria": {"userid": "%"}, **page},
        "listUser, by prefix": {"searchCriteria": {"lastName": "Last12x%"}, **page},
        "listUser, by suffix": {"searchCriteria": {"lastName": "%st12x"}, **page},
        "removeUser": {"userid": user},
        "addLine": {"line": line},
        "listLine": {"searchCriteria": line},
        "removeLine": line,
        "executeSQLQuery, one user": {"sql": "select lastname from enduser where userid = 'u12'"},
    }.items():
        with c.timed(f"AXL {name}"):
            getattr(axl, name.partition(",")[0])(**tags)
    with c.timed("AXL executeSQLQuery, all users", "user", c.size):
        axl.rows("select count(distinct department) from enduser")


def use_epas(c: Company) -> None:
    group = "<group name='Desk'><persona-id>u31</persona-id></group>"
    rule = "<rule name='politeblocking'><watcher>u32</watcher></rule>"
    contents = {
        "set-user-config": "<property name='a'>b</property>",
        "add-contact": group,
        "lookup-contact": "<persona-id>u31</persona-id>",
        "set-contact-nickname": "<nickname persona-id='u31'>Lee</nickname>",
        "modify-group": "<group old-name='Desk' new-name='Floor'/>",
        "delete-contact": group.replace("Desk", "Floor"),
        "delete-group": "<group name='Floor'/>",
        "add-acl": rule,
        "delete-acl": rule,
        "set-privacy-policy": "<policy>allowed</policy>",
        "set-phone-preference": "<phone-preference>Always</phone-preference>",
        "get-user-login-info": f"<users><user id='{ME}'>{ME}</user></users>",
        "set-calendaring": "false",
        "search-profile": "<persona id='u31'/>",
    }
    with c.timed("EPASSoap login"):
        key = epas.login(c.node, ME, PASSWORD.format(ME))
    names = {name.split()[1] for name in operations(c) if name.startswith("EPASSoap ")}
    for name in (*contents, *sorted(names - contents.keys() - {"login", "logout"}), "logout"):
        with c.timed(f"EPASSoap {name}"):
            epas.call(c.node, key, name, contents.get(name, ""))


def use_pws(c: Company) -> None:
    board = pws.application(c.node, "board")
    with c.timed("PWS LOGIN"):
        user = board.login(ME)
    with c.timed("PWS SET_PRESENCE"):
        user.set("BUSY")
    with c.timed("PWS POLL"):
        user.poll(bare("u1"))
    with c.timed("PWS REGISTER"):
        endpoint = board.register(f"http://{free_address()}/")
    with c.timed("PWS SUBSCRIBE"):
        subscription = user.subscribe(endpoint, [bare("u1")])
    with c.timed("PWS FETCH"):
        user.fetch(subscription)
    with c.timed("PWS UNSUBSCRIBE"):
        user.ask("DELETE", f"subscriptions/{subscription}")
    with c.timed("PWS UNREGISTER"):
        board.ask("DELETE", f"/endpoints/{endpoint}")
    with c.timed("PWS LOGOUT"):
        user.ask("DELETE", "session")


def use_uds(c: Company) -> None:
    resolved = "<users><user><email>u12@mail.test</email></user></users>"
    with web_session(c.node) as session:
        session.auth = login_of(ME)
        for name, rest, body in (
            ("GET version", "", ""),
            ("GET servers", "", ""),
            ("GET clusterUser", "?username=u12", ""),
            ("GET users, one user", "?name=last12x", ""),
            ("GET users, a common prefix", "?name=last&max=10", ""),
            ("GET users, a number", "?numberlast=0000012", ""),
            ("POST private/users", "", resolved),
            ("GET options", "", ""),
            ("GET options/userPolicy", "", ""),
            ("GET options/", "installedLocales", ""),
            ("GET phoneServices", "", ""),
            ("GET user/", ME, ""),
            ("PUT user/", ME, f"<user><pager>{c.round}</pager></user>"),
        ):
            method, path = name.partition(",")[0].split()
            with c.timed(f"UDS {name}"):
                session.request(method, uds_url(c.node, path + rest), data=body).raise_for_status()


def use_scim(c: Company) -> None:
    scim, late = c.scim, len(c.count("provisioned")) - 20
    with c.timed("SCIM POST Users"):
        user = scim.add_user(c.fresh("scim"))
    with c.timed("SCIM POST Groups"):
        group = scim.add_group(c.fresh("Group"), user)
    for name, path, parameters in (
        ("Users, one", f"Users/{user}", {}),
        ("Users, a page", "Users", {"count": 10}),
        ("Users, a late page", "Users", {"count": 10, "startIndex": late}),
        ("Users, by userName", "Users", {"filter": 'userName eq "s12"'}),
        ("Users, by externalId", "Users", {"filter": 'externalId eq "s12"'}),
        ("Users, by mail", "Users", {"filter": 'emails.value eq "s12@mail.test"'}),
        ("Users, by family name", "Users", {"filter": 'name.familyName eq "Hire12x"'}),
        ("Users, by its beginning", "Users", {"filter": 'name.familyName sw "Hire12x"'}),
        ("Groups, one", f"Groups/{group}", {}),
        ("Groups, a page", "Groups", {"count": 1}),
        ("Groups, by name", "Groups", {"filter": f'displayName eq "{c.fresh("Group")}"'}),
    ):
        with c.timed(f"SCIM GET {name}"):
            answer = scim.call("GET", path, **parameters)
            expect("id" in answer or answer["Resources"], name, "has no result")
    with c.timed("SCIM PUT Users"):
        scim.call("PUT", f"Users/{user}", scim.call("GET", f"Users/{user}") | {"title": "Buyer"})
    with c.timed("SCIM PATCH Users"):
        scim.patch(f"Users/{user}", ("replace", "title", "Seller"))
    with c.timed("SCIM PATCH Groups"):
        scim.patch(f"Groups/{group}", ("remove", f'members[value eq "{user}"]'))
    for path in (f"Groups/{group}", f"Users/{user}"):
        with c.timed(f"SCIM DELETE {path.partition('/')[0]}"):
            scim.call("DELETE", path, status=204)


def use_the_web(c: Company) -> None:
    with c.timed("the web client's page"):
        expect(uploads.transfer(c.node, "GET", "/chat/")[0] == 200)
    with c.timed("OAuth login"):
        granted = tokens.get_tokens(c.node, ME)
    with c.timed("OAuth refresh"):
        tokens.refresh(c.node, granted["refresh_token"])
    hook = c.call("Webhook_Create", name=c.fresh("alerts"), user=ME)["url"].partition("/hooks/")[2]
    with c.timed("a webhook's post"):
        tokens.http(c.node, "POST", f"/hooks/{hook}", json={"text": "Hello"}).raise_for_status()


def run(c: Company) -> None:
    for use in (use_sip, use_axl, use_epas, use_pws, use_uds, use_scim, use_the_web):
        use(c)
