#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""AXL against a running cluster: roles, faults, lists, assignment, parameters and SQL. The shape of
the replies is checked against the schema in tests/interop/axl_clients.py."""

import functools
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Cluster
from telephony.provisioning import (AXL_NS, Axl, add_app_user, axl_envelope, ctl_json, expect_fault,
                                    web_session)
from wire import Wire, can_sign_in

COUNT_TO = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n {}) "


@functools.cache
def cluster():
    nodes = Cluster(2)
    add_app_user(nodes.nodes[0], "axl", "axl")
    nodes.wait_well()
    return nodes


def node():
    return cluster().nodes[0]


@functools.cache
def axl():
    return Axl(node())


def close():
    if cluster.cache_info().currsize:
        cluster().close()


def user_ids(operation="listUser", **tags):
    return [
        r.findtext("userid") for r in getattr(axl(), operation)(returnedTags={"userid": ""}, **tags)
    ]


def values(sql):
    return [[column.text for column in row] for row in axl().executeSQLQuery(sql=sql)]


def groups(*names):
    return {"userGroup": [{"name": name} for name in names]}


@case
def only_application_users_with_a_role():
    node().add_users("mallory")
    add_app_user(node(), "reader", "axl-read-only")
    add_app_user(node(), "app", "presence-api")
    for client, status in (
        (Axl(node(), password="wrong"), 401),
        (Axl(node(), password=""), 401),
        (Axl(node(), "mallory"), 401),
        (Axl(node(), "app"), 403),
    ):
        expect(expect_fault("", client.getCCMVersion).status == status)
    with web_session(node()) as session:
        answer = session.get(axl().url, timeout=60)
    expect(answer.status_code == 401 and answer.headers["www-authenticate"].startswith("Basic"))

    reader = Axl(node(), "reader")
    expect(reader.getUser(userid="mallory").findtext("user/userid") == "mallory")
    expect_fault("read-only", reader.removeUser, userid="mallory")
    expect_fault("read-only", reader.updateAppUser, userid="reader", password="mine")
    expect_fault("read-only", reader.rows, "select * from rosters")
    hidden = "select n from (select 1 n, 2 user_id) join rosters using (user_id)"
    expect_fault("read-only", reader.rows, hidden)
    expect_fault("read-only", reader.getContactList, userid="mallory")
    axl().removeAppUser(userid="reader")
    expect(expect_fault("", reader.getCCMVersion).status == 401)
    expect(re.search(r"AppUserService/Delete.*AXL user axl", node().log.read_text()), node().tail())


@case
def malformed_soap_gets_a_fault():
    good = axl_envelope("getCCMVersion", "")
    for body, words in (
        (b"", "malformed XML"),
        (good[:-3], "malformed XML"),
        (b"\xff\xfe\0", "malformed XML"),
        (b"<a/>", "not a SOAP"),
        (b"<a>" * 100, "too deeply"),
        (b'<!DOCTYPE a [<!ENTITY e "x">]>' + good, "document type"),
        (good.replace(AXL_NS.encode(), b"urn:other"), "namespace"),
        (axl_envelope("addPhone", ""), "addPhone is not supported"),
        (axl_envelope("listUser", "<a/>" * 300), "more than 256 tags"),
        (axl_envelope("getUser", ""), "userid or uuid is required"),
        (good + b" " * (3 << 20), "larger than 1 MiB"),
        (iter([good, b" " * (3 << 20)]), "larger than 1 MiB"),
    ):
        expect_fault(words, axl().post, body)
    for body in (
        b"\xef\xbb\xbf<?xml version='1.0'?><!-- hello -->" + good,
        good + b" " * 1000000,
        good.decode().encode("utf-16"),
        iter([good[:20], good[20:]]),
    ):
        expect(axl().post(body).findtext("componentVersion/version").startswith("14."))


@case
def bad_values_change_nothing():
    axl().addUser(user={"userid": "victor", "lastName": "Before"})
    for words, tags in (
        ("homeCluster", {"homeCluster": "perhaps"}),
        ("lastname is not a supported tag", {"lastname": "x"}),
        ("more than once", {"title": ["a", "b"]}),
        ("title", {"title": "x" * 5000}),
        ("directory_uri", {"directoryUri": "no-domain"}),
    ):
        expect_fault(words, axl().updateUser, userid="victor", lastName="After", **tags)
    expect(axl().getUser(userid="victor").findtext("user/lastName") == "Before")
    expect(expect_fault("", axl().addUser, user={"userid": "VICTOR"}).code == -239)
    expect(expect_fault("not found", axl().getUser, userid="nobody").code == 5007)
    expect(expect_fault("not found", axl().getUser, uuid="{x}").code == 5007)
    expect_fault("skip", axl().listUser, skip=-1)


@case
def nothing_succeeds_without_its_effect():
    dropped = {"pin": "1234", "enableMobility": True, "associatedGroups": groups("Jabber Users")}
    axl().addUser(user={"userid": "wendy", **dropped})
    for words, tags in (
        ("pin is not supported", {"pin": "4321"}),
        ("Standard CTI Enabled is not", {"associatedGroups": groups("Standard CTI Enabled")}),
        ("was not found", {"associatedGroups": groups("Standard CCM Super Users")}),
        ("DoesNotExpire", {"passwordCredentials": {"pwdCredDoesNotExpire": False}}),
        ("only one", {"presenceGroupName": "Executives"}),
        ("disable the user", {"passwordCredentials": {"pwdCredLockedByAdministrator": True}}),
        ("customUserFields", {"customUserFields": {"customUserField": {"name": "site"}}}),
    ):
        expect_fault(words, axl().updateUser, userid="wendy", **tags)
    axl().updateUser(userid="wendy", enableMobility=False)
    axl().updateUser(userid="wendy", associatedGroups=groups("Standard CCM End Users"))
    section = {"profileName": "Directory Profile", "serviceProfileXml": {"usesUDS": "true"}}
    profile = {"name": "xml", "serviceProfileInfos": {"serviceProfileInfo": section}}
    expect_fault("serviceProfileXml", axl().addServiceProfile, serviceProfile=profile)
    for operation in ("addUserGroup", "listChange", "getSipProfile"):
        expect(expect_fault("not supported", getattr(axl(), operation)).code == 5002)


@case
def requested_tags_are_present():
    axl().addUser(user={"userid": "xena", "displayName": "Xena"})
    tags = {
        "displayName": "",
        "associatedDevices": {"device": ""},
        "primaryExtension": {"pattern": ""},
        "associatedGroups": {"userGroup": {"name": ""}},
        "enableCti": "",
        "presenceGroupName": "",
        "status": "",
    }
    for record in (
        axl().getUser(userid="xena", returnedTags=tags)[0],
        axl().listUser(searchCriteria={"userid": "xena"}, returnedTags=tags)[0],
    ):
        expect([tag.tag for tag in record] == list(tags))
        texts = ["Xena", "Standard CCM End Users", "false", "Standard Presence group", "1"]
        expect(list(record.itertext()) == texts, list(record.itertext()))
        expect(record.findtext("primaryExtension/pattern") == "")
        expect(len(record.find("associatedDevices")) == 0)
    nested = ""
    for _ in range(60):  # with the envelope, as deep as a request may be
        nested = {"deep": nested}
    expect(len(list(axl().getUser(userid="xena", returnedTags=nested).iter("deep"))) == 60)


@case
def user_groups_are_roles():
    def roles():
        return ctl_json(node(), "appuser", "show", "cti")["roles"]

    api = "Admin-3rd Party API"
    both = groups("Standard CTI Enabled", "Standard AXL Read Only API Access")
    secret = "a rather long one"
    axl().addAppUser(appUser={"userid": "cti", "password": secret, "associatedGroups": both})
    expect(roles() == ["axl-read-only"])
    member = {"member": {"userId": "cti"}}
    axl().updateUserGroup(name=api, addMembers=member)
    expect(sorted(roles()) == ["axl-read-only", "presence-api"])
    expect("cti" in [m.text for m in axl().getUserGroup(name=api).iter("userId")])
    query = (
        "select g.name from applicationuser u, applicationuserdirgroupmap m, dirgroup g "
        "where m.fkapplicationuser = u.pkid and m.fkdirgroup = g.pkid and u.name = 'cti' order by 1"
    )
    expect(values(query) == [[api], ["Standard AXL Read Only API Access"]])
    axl().updateUserGroup(name=api, removeMembers=member)
    expect(roles() == ["axl-read-only"])
    expect_fault("read-only", Axl(node(), "cti", secret).updateUserGroup, name=api,
                 addMembers=member)  # fmt: skip
    absent = {"member": {"userId": "absent"}}
    expect_fault("absent was not found", axl().updateUserGroup, name=api, addMembers=absent)
    expect_fault("only the members", axl().updateUserGroup, name=api, newName="Mine")
    expect_fault("members is empty", axl().updateUserGroup, name=api, members="")
    alias = "Standard CCM Super Users"
    expect_fault("remove them there", axl().updateUserGroup, name=alias, members=member)


@case
def operations_of_im_and_presence():
    node().add_users("yuri", "zoe")
    node().ctl("user", "link", "yuri", "zoe")
    expect(axl().getCUPVersion().findtext("version").startswith("14."))
    servers = axl().getClusterInfo().find("ServerInformation/cupservernames")
    expect([s.text for s in servers] == [n.address for n in cluster().nodes])
    contacts = axl().getContactList(userid="yuri", contactType="normal")
    expect([c.findtext("contact") for c in contacts] == [f"zoe@{DOMAIN}"])
    expect(len(axl().getContactList(userid="yuri", contactType="watcherOnly")) == 0)
    expect_fault("not found", axl().getContactList, userid="nobody")


@case
def t25_steps_name_their_prerequisite():
    section = {"profileName": "IM and Presence Profile", "primary": "absent"}
    expect_fault(
        "no UC service absent",
        axl().addServiceProfile,
        serviceProfile={"name": "p", "serviceProfileInfos": {"serviceProfileInfo": section}},
    )
    expect_fault(
        "no service profile absent", axl().addUser, user={"userid": "u", "serviceProfile": "absent"}
    )
    expect_fault(
        "no feature group template absent",
        axl().addLdapDirectory,
        ldapDirectory={
            "name": "d",
            "userSearchBase": "dc=test",
            "featureGroupTemplate": "absent",
            "servers": {"server": {"hostName": node().address, "sslEnabled": True}},
        },
    )
    expect_fault("no LDAP directory absent", axl().doLdapSync, name="absent", sync=True)


@case
def an_added_user_logs_in():
    name = '<O\'Neil> & "Søn"'
    first = "the first one"
    uuid = axl().addUser(user={"userid": "oscar", "lastName": name, "password": first}).text
    expect(not can_sign_in(node(), "oscar", first), "IM is on without imAndPresenceEnable")
    axl().updateUser(uuid=uuid, imAndPresenceEnable=True, password="")
    expect(can_sign_in(node(), "oscar", first))
    user = axl().getUser(uuid=uuid.lower().strip("{}")).find("user")
    expect(user.get("uuid") == uuid and user.findtext("lastName") == name)
    expect(user.findtext("password") == "")
    for password, verdict in ((first, "true"), ("second", "false"), ("", "false")):
        answer = axl().doAuthenticateUser(userid="OSCAR", password=password)
        expect(answer.findtext("userAuthenticated") == verdict, password)
    axl().updateUser(userid="oscar", newUserid="oskar", lastName="")
    expect(ctl_json(node(), "user", "show", "--entry", "oskar")["lastName"] == "")
    expect(axl().removeUser(userid="oskar").text == uuid)
    expect(not can_sign_in(node(), "oscar", first))


@case
def lists_filter_and_page():
    names = [f"page{i:02}" for i in range(12)]
    for name in names:
        axl().addUser(user={"userid": name, "department": "odd" if int(name[4:]) % 2 else "even"})
    expect(user_ids(searchCriteria={"userid": "PAGE%"}) == names)
    expect(user_ids(searchCriteria={"userid": "page%"}, skip=10, first=5) == names[10:])
    expect(
        user_ids(searchCriteria={"userid": "page0_", "department": "odd"}, skip=1, first=2)
        == ["page03", "page05"]
    )
    expect(user_ids(searchCriteria={"userid": "page"}) == user_ids(first=0) == [])
    record = axl().listUser(
        searchCriteria={"userid": "page00"},
        returnedTags={"department": "", "userid": "", "pin": ""},
    )[0]
    expect([tag.tag for tag in record] == ["userid", "department", "pin"])


def announced_home(user):
    """The home node that XMPP clients are told (XEP-0233)."""
    wire = Wire(node(), is_direct=True)
    wire.open(sender=f"{user}@{DOMAIN}")
    names = [e.text for e in wire.features().iter() if e.tag.endswith("}hostname")]
    wire.cut()
    return names[0]


@case
def groups_and_assignment():
    node().add_users("paula")
    axl().addPresenceRedundancyGroup(
        presenceRedundancyGroup={
            "name": "pair",
            "server1": "n1",
            "server2": cluster().nodes[1].address,
            "haEnabled": True,
        }
    )
    expect(ctl_json(node(), "group", "list")["groups"][0]["isHa"])
    status = axl().getSubClusterHAStatus(subClusterName="pair").find("SubClusterInfo")
    expect(status.findtext("isHAEnabled") == "true")
    expect([n.findtext("hostId") for n in status.find("nodes")] == ["n1", "n2"])
    query = "select name, isprimary, peerhanodeid from enterprisenode order by 1"
    expect(values(query) == [["n1", "t", "3"], ["n2", "f", "2"]], values(query))
    for server in cluster().nodes:
        axl().assignPresenceUser(userid="paula", server=server.name)
        expect(
            "paula"
            in user_ids(
                "listAssignedPresenceUsers",
                searchCriteria={"server": server.name, "presenceRedundancyGroup": "pair"},
            )
        )
        wait_for("home node", lambda server=server: announced_home("paula") == server.address)
    axl().unassignPresenceUser(userid="paula")
    expect(user_ids("listUnassignedPresenceUsers") == ["paula"])
    expect("paula" not in user_ids("listAssignedPresenceUsers"))
    expect_fault("server n9 was not found", axl().assignPresenceUser, userid="paula", server="n9")
    axl().addUser(user={"userid": "phone-only"})
    expect_fault("not enabled for IM", axl().assignPresenceUser, userid="phone-only", server="n1")
    expect_fault("cannot be renamed", axl().updatePresenceRedundancyGroup, name="pair", newName="x")
    axl().removePresenceRedundancyGroup(name="pair")


@case
def parameters_are_settings():
    where = {"processNodeName": "EnterpriseWideData", "service": "Enterprise Wide"}
    for name, value, setting, stored in (
        ("ClusterID", "Central", "cluster.id", "Central"),
        ("OAuthWithRefreshLoginFlow", "T", "oauth.enabled", "true"),
        ("OAuthAccessTokenExpiryTimer", "90", "oauth.access_token_lifetime", "90m"),
        ("oAuthWithRefreshLoginFlow", "0", "oauth.enabled", "false"),
        ("oauthTokenExpiryTimer", "45", "oauth.access_token_lifetime", "45m"),
        ("refreshTokenExpiryTimer", "30", "oauth.refresh_token_lifetime", "30d"),
    ):
        axl().updateServiceParameter(name=name, value=value, **where)
        expect(ctl_json(node(), "setting", "get", setting)["value"] == stored, setting)
        expect(axl().getServiceParameter(name=name, **where).findtext("*/value") == value, name)
    query = "select paramvalue from processconfig where tkservice = 11 order by paramname"
    expect([r["paramvalue"] for r in axl().rows(query)] == ["Central", "0", "45", "30"])
    expect_fault("", axl().updateServiceParameter, name="OAuthAccessTokenExpiryTimer", value=9999)
    expect_fault("not found", axl().getServiceParameter, name="ClusterID", service="Cisco Tftp")
    axl().updateServiceParameter(name="calls.secret", value="not-to-be-shown")
    expect("not-to-be-shown" not in "".join(axl().listServiceParameter().itertext()))
    axl().doEnterpriseParametersReset()
    expect(ctl_json(node(), "setting", "get", "cluster.id")["value"] == "StandAloneCluster")


@case
def components_are_not_parameters():
    name = f"component.gw.{DOMAIN}"
    before = [p.findtext("name") for p in axl().listServiceParameter()]
    node().ctl("setting", "set", name, "--password-stdin", stdin="component-secret\n")
    after = [p.findtext("name") for p in axl().listServiceParameter()]
    expect("ClusterID" in after and after == before, after)
    expect_fault("not found", axl().getServiceParameter, name=name)
    expect_fault("not found", axl().updateServiceParameter, name=name, value="another-secret")


@case
def sql_answers_the_queries_of_known_tools():
    node().add_users("quinn", "rita")
    node().ctl("user", "link", "quinn", "rita")
    axl().addServiceProfile(serviceProfile={"name": "Sales"})
    axl().updateUser(userid="quinn", serviceProfile="Sales")
    for sql, rows in (
        (
            "SELECT count(*) from processnode WHERE systemnode='f' and tknodeusage= 0",
            [{"count": "1"}],
        ),
        (
            'SELECT name FROM processnode WHERE tkprocessnoderole = 2 AND name != "n1"',
            [{"name": "n2"}],
        ),
        ("select SKIP 1 FIRST 1 NAME from processnode order by nodeid;", [{"name": "n1"}]),
        (
            "select u.userid as id, p.name as profile from enduser u left join ucserviceprofile p "
            "on u.fkucserviceprofile = p.pkid where lower(u.userid) like 'qui%'",
            [{"id": "quinn", "profile": "Sales"}],
        ),
        (
            "select contact_jid, state, group_name from rosters r join enduser u on r.user_id = "
            "u.xcp_user_id left join groups g on g.roster_id = r.roster_id where userid = 'rita'",
            [{"contact_jid": f"quinn@{DOMAIN}", "state": "3", "group_name": None}],
        ),
        ("select replace(trim('-ab-', '-'), 'a', instr('xy', 'y')) as v", [{"v": "2b"}]),
        ("select '<' as \"a b\"", [{"expression": "<"}]),
    ):
        expect(axl().rows(sql) == rows, sql, axl().rows(sql))
    tables = values("select tabname, ncols from informix.systables where tabid >= 100")
    expect(len(tables) == 22, tables)
    for table, width in tables:
        expect(all(len(row) == int(width) for row in values(f"select * from {table}")), table)


@case
def sql_takes_the_forms_of_informix():
    axl().addServiceProfile(serviceProfile={"name": "Informix"})
    for name, tags in (("ifx1", {"imAndPresenceEnable": True, "serviceProfile": "Informix"}),
                       ("ifx2", {"lastName": "userid", "department": "100"})):  # fmt: skip
        axl().addUser(user={"userid": name, **tags})
    ours = "from enduser u where userid matches 'ifx[0-9]'"
    for sql, rows in (
        (f"select userid {ours} and enablecups", [["ifx1"]]),
        (f"select userid {ours} and not u.enablecups and islocaluser = 'T'", [["ifx2"]]),
        ("select userid from enduser where userid = 'ifx1' and enablecups = 'T'", [["ifx1"]]),
        (f'select userid Group {ours} and lastname = "userid"', [["ifx2"]]),
        (f"select unique userid[1,3], status::varchar(2) {ours}", [["ifx", "1"]]),
        (f"select nvl(fkdirectorypluginconfig, 'local') {ours}", [["local"], ["local"]]),
        (f"select decode(enablecups, 't', 1, 0) {ours} order by userid", [["1"], ["0"]]),
        (f"select * from (select first 1 userid {ours} order by 1 desc)", [["ifx2"]]),
        (
            "select userid, name from enduser u, outer ucserviceprofile p where name != '' "
            "and p.pkid = u.fkucserviceprofile and userid like 'ifx%' order by 1",
            [["ifx1", "Informix"], ["ifx2", None]],
        ),
        (
            "select dbinfo('utc_to_datetime', d.timelastaccessed), g.name from enduser u, "
            "credential c, credentialdynamic d, enduserdirgroupmap m, dirgroup g where "
            "c.fkenduser = u.pkid and d.fkcredential = c.pkid and m.fkenduser = u.pkid and "
            "m.fkdirgroup = g.pkid and c.tkcredential = 3 and u.userid = 'ifx1'",
            [["1970-01-01 00:00:00", "Standard CCM End Users"]],
        ),
        ("select userid from enduser join credential using (pkid) where userid = 'ifx1'",
         [["ifx1"]]),
        (f"select decode(enablecups, 'T', 1) {ours} and enablecups::boolean", [["1"]]),
        (f"select userid {ours} and department = 100", [["ifx2"]]),
        (
            "select userid from enduser u, outer ucserviceprofile p where "
            "(u.fkucserviceprofile = p.pkid and u.userid = 'ifx2') and u.status = 1",
            [["ifx2"]],
        ),
        ("select tcalias from tcaliases where isprimary", [[f"conference.{DOMAIN}"]]),
    ):
        expect(values(sql) == rows, sql, values(sql))


@case
def sql_is_read_only_and_bounded():
    expect_fault("not supported", axl().executeSQLUpdate, sql="delete from enduser")
    for sql, words in (
        ("delete from enduser", "only SELECT"),
        ("pragma page_size", "only SELECT"),
        ("attach ':memory:' as x", "only SELECT"),
        ("select 1; select 2", "exactly one"),
        ("select * from device", "table (device) is not in the database"),
        ("select pin from enduser", "Column (pin) not found"),
        ("select from", "syntax error"),
        ("select zeroblob(1000000)", "too big"),
        ("select " + "1" * 20000, "longer than"),
        ("select ltrim('a', printf('%.*c', 5000, 'b'))", "longer than 256 bytes"),
        (COUNT_TO.format("") + "SELECT count(*) FROM n", "limit on work"),
    ):
        expect_fault(words, axl().rows, sql)
    wide = (
        "* FROM (" + COUNT_TO.format("WHERE i < 1000") + "SELECT hex(zeroblob(5000)) AS v FROM n)"
    )
    fault = expect_fault(
        "Query request too large. Total rows matched: 1000 rows.", axl().rows, f"SELECT {wide}"
    )
    page = int(re.search(r"Suggestive Row Fetch: less than (\d+) rows", str(fault))[1])
    expect(len(axl().rows(f"SELECT SKIP 0 FIRST {page} {wide}")) == page)


@case
def one_slow_sql_row_stops_at_the_time_limit():
    """SQLite checks for an interruption only between rows."""
    texts = (
        "with s as materialized (select printf('%.*c', 64000, 'a') as a), "
        "t as materialized (select printf('%.*c', 32000, 'a') || 'b' as b)"
    )
    sums = ",".join(["+".join(["instr(a,b)"] * 100)] * 14)
    query = f"{texts} select {sums} from s, t"
    expect_fault("limit on work or time", axl().rows, query)


@case
def requests_are_counted():
    axl().getCCMVersion()
    with web_session(node()) as session:
        metrics = session.get(f"https://{node().address}:9443/metrics", timeout=60).text
    expect(re.search(r'http_requests_total\{service="axl",status="2xx"\} [1-9]', metrics))


if __name__ == "__main__":
    sys.exit(cases.main(close))
