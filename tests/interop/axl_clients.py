#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""AXL with clients that we did not write: zeep in strict mode, and the npm package cisco-axl. The
AXL schema comes with that package, which is installed into build/tests on first use."""

import contextlib
import functools
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import zeep
from cases import case, expect, wait_for
from javascript import library
from lxml import etree
from server import PASSWORD, Cluster
from telephony import ils_site
from telephony.provisioning import Telephony, add_app_user, login_of, web_session
from users import slapd
from wire import can_sign_in

PACKAGE = "cisco-axl@1.2.5"
TELEPHONY_TAGS = {"BLFPresenceGp": "Standard Presence group"}  # the schema demands it
# Tags that zeep cannot send empty, and mac, for which the schema has no value that means "none".
LEFT_OUT = ("ucServiceXml", "serviceProfileXml", "_value_1", "presentationInfo", "mac")
started = contextlib.ExitStack()


@functools.cache
def node():
    cluster = started.enter_context(contextlib.closing(Cluster(2)))
    add_app_user(cluster.nodes[0], "axl", "axl")
    return cluster.nodes[0]


class Validation(zeep.Plugin):
    """Checks each reply with libxml2 too: zeep looks at structure, not at values."""

    def __init__(self, path):
        self.schema = etree.XMLSchema(file=str(path))

    def ingress(self, envelope, http_headers, operation):
        reply = envelope.find("{*}Body")[0]
        # The schema allows only a flag or a uuid where these two operations return a sentence.
        if not reply.tag.endswith("}Fault") and "LdapSync" not in reply.tag:
            self.schema.assertValid(reply)
        return envelope, http_headers


@functools.cache
def client():
    schema = library("cisco-axl", PACKAGE) / "node_modules/cisco-axl/schema/14.0/AXLAPI.wsdl"
    session = web_session(node())
    session.auth = login_of("axl")
    return zeep.Client(
        str(schema),
        transport=zeep.Transport(session=session),
        settings=zeep.Settings(strict=True, xml_huge_tree=True),
        plugins=[Validation(schema.with_name("AXLSoap.xsd"))],
    )


def call(operation, **tags):
    service = client().create_service(
        "{http://www.cisco.com/AXLAPIService/}AXLAPIBinding", f"https://{node().address}:8443/axl/"
    )
    return zeep.helpers.serialize_object(service[operation](**tags)["return"], dict)


def all_tags(record_type):
    """returnedTags with every tag of a type, at any depth."""

    def tags_of(kind):
        if not getattr(kind, "elements", None) or kind.name in ("XFkType", "XLoadInformation"):
            return ""
        return {name: tags_of(e.type) for name, e in kind.elements if name not in LEFT_OUT}

    return tags_of(client().get_type(f"ns0:{record_type}"))


def listed(name, /, **criteria):
    answer = call(f"list{name}", searchCriteria=criteria, returnedTags=all_tags(f"L{name}"))
    return answer[name[0].lower() + name[1:]] if answer else []


def holds(got, wanted):
    """Whether a reply has these values. zeep gives a reference as a dictionary, a flag as text."""
    if isinstance(wanted, dict):
        return all(holds(got[key], value) for key, value in wanted.items())
    if isinstance(wanted, list):
        return len(got) == len(wanted) and all(map(holds, got, wanted, strict=True))
    return str(got["_value_1"] if isinstance(got, dict) else got).lower() == str(wanted).lower()


def entities():
    """Name, tags to add, tags that are not returned, and a change; in the order of reference."""
    servers = {
        "server": [
            {"hostName": "ldap.example", "ldapPortNumber": 636, "sslEnabled": True},
            {"hostName": "2001:db8::1", "ldapPortNumber": 389, "sslEnabled": True},
        ]
    }
    section = {"profileName": "IM and Presence Profile", "primary": "pub"}
    return [
        (
            "UcService",
            {
                "name": "pub",
                "serviceType": "IM and Presence",
                "hostnameorip": "im.example",
                "productType": "Unified CM (IM and Presence)",
            },
            {},
            {"hostnameorip": "192.0.2.1"},
        ),
        (
            "ServiceProfile",
            {
                "name": "central",
                "isDefault": True,
                "serviceProfileInfos": {"serviceProfileInfo": [section]},
            },
            {},
            {"description": "All"},
        ),
        (
            "FeatureGroupTemplate",
            {
                "name": "im",
                "homeCluster": True,
                "imAndUcPresenceEnable": True,
                "serviceProfile": "central",
            },
            TELEPHONY_TAGS,
            {"imAndUcPresenceEnable": False},
        ),
        (
            "LdapFilter",
            {"name": "people", "filter": "(&(objectClass=person)(sn=*))"},
            {},
            {"filter": "(sn=*)"},
        ),
        (
            "LdapDirectory",
            {
                "name": "corp",
                "ldapDn": "cn=manager",
                "userSearchBase": "dc=example",
                "repeatable": True,
                "intervalValue": 2,
                "scheduleUnit": "WEEK",
                "nextExecTime": "2099-01-31 02:00",
                "servers": servers,
                "phoneNumber": "ipPhone",
                "mailId": "mail",
                "directoryUri": "mail",
                "ldapFilter": "people",
                "featureGroupTemplate": "im",
            },
            {"ldapPassword": "hidden"},
            {"repeatable": False},
        ),
        (
            "User",
            {
                "userid": "erin",
                "firstName": "Érin",
                "lastName": "<Dijk>",
                "mailid": "e@mail.test",
                "directoryUri": "erin@im.test",
                "imAndPresenceEnable": True,
                "serviceProfile": "central",
                "telephoneNumber": "2000",
            },
            {"password": "hidden 4 owls fly", "presenceGroupName": "Standard Presence group"},
            {"department": "Sales", "homeCluster": False},
        ),
        (
            "AppUser",
            {
                "userid": "tool",
                "associatedGroups": {"userGroup": [{"name": "Standard AXL API Access"}]},
            },
            {"password": "hidden 4 owls fly"},
            {"associatedGroups": {"userGroup": [{"name": "Admin-3rd Party API"}]}},
        ),
        (
            "Line",
            {"pattern": r"\+4930123", "routePartitionName": "Berlin", "usage": "Device"},
            {},
            {"description": "Desk"},
        ),
        (
            "PresenceRedundancyGroup",
            {"name": "pair", "description": "First", "server1": "n1", "haEnabled": False},
            {},
            {"server2": "n2", "haEnabled": True},
        ),
    ]


@case
def zeep_manages_every_entity():
    added = []
    for name, tags, unreturned, change in entities():
        element = name[0].lower() + name[1:]
        key = {k: tags[k] for k in ("userid", "name", "pattern", "routePartitionName") if k in tags}
        uuid = call(f"add{name}", **{element: {**tags, **unreturned}})
        got = call(f"get{name}", **key)[element]
        expect(holds(got, {**tags, "uuid": uuid}) and "hidden" not in str(got), name, got)
        expect(call(f"update{name}", uuid=uuid, **change) == uuid)
        got = call(f"get{name}", uuid=uuid, returnedTags=all_tags(f"R{name}"))[element]
        expect(holds(got, change), name, got)
        found = listed(name, **{tag: text[:2] + "%" for tag, text in key.items()})
        expect([r["uuid"] for r in found] == [uuid], name)
        added.append((name, uuid))
    for name, uuid in reversed(added):
        expect(call(f"remove{name}", uuid=uuid) == uuid)
        try:
            call(f"get{name}", uuid=uuid)
        except zeep.exceptions.Fault as fault:
            expect(fault.detail.findtext("axlError/axlcode") == "5007", fault)
        else:
            raise AssertionError(f"{name} is still there")


@case
def zeep_syncs_from_ldap():
    directory = started.enter_context(
        contextlib.closing(slapd.Slapd([slapd.person("lena", "lena@im.test")]))
    )
    directory.start()
    servers = {
        "server": [
            {"hostName": directory.address, "ldapPortNumber": slapd.PORT, "sslEnabled": False}
        ]
    }
    system = {"syncEnabled": True, "ldapServer": "OpenLDAP", "userIdAttribute": "uid"}
    call("updateLdapSystem", **system)
    expect(holds(call("getLdapSystem")["ldapSystem"], system))
    call(
        "addFeatureGroupTemplate",
        featureGroupTemplate={"name": "synced", "imAndUcPresenceEnable": True, **TELEPHONY_TAGS},
    )
    call(
        "addLdapDirectory",
        ldapDirectory={
            "name": "real",
            "ldapDn": slapd.MANAGER_DN,
            "ldapPassword": slapd.MANAGER_PASSWORD,
            "userSearchBase": slapd.PEOPLE,
            "repeatable": False,
            "intervalValue": 1,
            "nextExecTime": "99-01-03 00:00",
            "servers": servers,
            "featureGroupTemplate": "synced",
        },
    )
    expect("not performed" in call("getLdapSyncStatus", name="real"))
    call("doLdapSync", name="real", sync=True)
    wait_for("sync", lambda: "under process" not in call("getLdapSyncStatus", name="real"), 60)
    expect(
        "successfully" in call("getLdapSyncStatus", name="real"),
        call("getLdapSyncStatus", name="real"),
    )
    expect(
        holds(call("getUser", userid="lena")["user"], {"ldapDirectoryName": "real", "status": 1})
    )

    bind = {
        "authenticateEndUsers": True,
        "distinguishedName": slapd.MANAGER_DN,
        "userSearchBase": slapd.PEOPLE,
        "servers": servers,
    }
    call("updateLdapAuthentication", ldapPassword=slapd.MANAGER_PASSWORD, **bind)
    expect(
        holds(call("getLdapAuthentication")["ldapAuthentication"], {**bind, "ldapPassword": None})
    )
    query = (
        "select u.userid, d.name, h.portnumber, h.sslenabled, a.usersearchbase from enduser u, "
        "directorypluginconfig d, ldapauthenticationhost h, ldapauthentication a "
        "where u.fkdirectorypluginconfig = d.pkid and a.authenticationenabled"
    )
    rows = [[c.text for c in row] for row in call("executeSQLQuery", sql=query)["row"]]
    expect(rows == [["lena", "real", str(slapd.PORT), "f", slapd.PEOPLE]], rows)
    for password, verdict in ((PASSWORD.format("lena"), True), ("wrong", False)):
        expect(
            holds(
                call("doAuthenticateUser", userid="lena", password=password),
                {"userAuthenticated": verdict},
            )
        )


@case
def zeep_reads_servers_and_parameters():
    node().add_users("paula")
    expect(call("getCCMVersion")["componentVersion"]["version"].startswith("14.0."))
    expect(
        holds(
            listed("ProcessNode", name="%"),
            [
                {"name": "EnterpriseWideData"},
                {"name": "n1", "nodeUsage": "Publisher"},
                {"name": "n2", "processNodeRole": "CUCM IM and Presence"},
            ],
        )
    )
    expect(call("getProcessNode", name="n2")["processNode"]["cupDomain"] == "im.test")
    router = {"processNodeName": "n2", "service": "Cisco XCP Router"}
    service = call("getProcessNodeService", **router)["processNodeService"]
    expect(holds(service, {**router, "isActive": True}), service)
    services = listed("ProcessNodeService", processNodeName="n2")
    expect(service["uuid"] in [s["uuid"] for s in services])
    expect(holds(listed("PresenceGroup", name="%"), [{"name": "Standard Presence group"}]))
    (group,) = listed("UserGroup", name="%AXL API%")
    members = call("getUserGroup", uuid=group["uuid"])["userGroup"]["members"]["member"]
    expect(holds(members, [{"userId": "axl"}]), members)
    call("addPresenceRedundancyGroup", presenceRedundancyGroup={"name": "single", "server1": "n2"})
    call("assignPresenceUser", userid="paula", server="n2")
    expect(holds(listed("AssignedPresenceUsers", userid="paula"), [{"server": "n2"}]))
    expect(int(listed("AssignedPresenceServers", name="%")[0]["numUsers"]) >= 1)
    expect(holds(listed("UnassignedPresenceServers", name="%"), [{"name": "n1"}]))
    call("unassignPresenceUser", userid="paula")
    expect(holds(listed("UnassignedPresenceUsers", userid="%"), [{"userid": "paula"}]))

    where = {
        "processNodeName": "EnterpriseWideData",
        "service": "Enterprise Wide",
        "name": "ClusterID",
    }
    uuid = call("updateServiceParameter", value="Central", **where)
    expect(
        holds(
            call("getServiceParameter", uuid=uuid)["serviceParameter"],
            {**where, "value": "Central"},
        )
    )
    expect(uuid in [p["uuid"] for p in listed("ServiceParameter", service="Enterprise Wide")])
    for operation in ("applyConfig", "reset", "restart"):
        expect(call(f"{operation}EnterpriseParameters") == "true")
    expect(call("doEnterpriseParametersReset") == "true")
    rows = call("executeSQLQuery", sql="select name from processnode where nodeid = 2")["row"]
    expect([(c.tag, c.text) for c in rows[0]] == [("name", "n1")], rows)


@case
def npm_cisco_axl():
    operations = [
        ("getCCMVersion", {}),
        ("addUser", {"user": {"userid": "nina", "lastName": "N & M", "password": "4 owls fly"}}),
        ("updateUser", {"userid": "nina", "imAndPresenceEnable": "true"}),
        ("listUser", {"searchCriteria": {"userid": "nin%"}, "returnedTags": {"lastName": ""}}),
        (
            "addUcService",
            {
                "ucService": {
                    "name": "npm",
                    "serviceType": "IM and Presence",
                    "hostnameorip": "x.test",
                    "productType": "Unified CM (IM and Presence)",
                }
            },
        ),
        ("executeSQLQuery", {"sql": "select hostnameorip from ucservice where name = 'npm'"}),
        ("getUser", {"userid": "nobody"}),
    ]
    done = subprocess.run(
        [
            "node",
            pathlib.Path(__file__).with_name("axl_client.mjs"),
            library("cisco-axl", PACKAGE),
            node().address,
            *login_of("axl"),
            json.dumps(operations),
        ],
        text=True,
        capture_output=True,
        timeout=300,
        check=True,
        env={"PATH": os.environ["PATH"], "NODE_EXTRA_CA_CERTS": str(node().pki / "ca.pem")},
    )
    version, added, updated, users, _, rows, absent = map(json.loads, done.stdout.splitlines())
    expect(version["result"]["componentVersion"]["version"].startswith("14.0."), version)
    expect(added == updated and added["result"].startswith("{"), added, updated)
    expect([user["lastName"] for user in users["result"]["user"]] == ["N & M"], users)
    expect(rows["result"]["row"] == [{"hostnameorip": "x.test"}], rows)
    expect("not found" in absent["fault"], absent)
    expect(can_sign_in(node(), "nina", "4 owls fly"))


@case
def ils_and_remote_clusters():
    def ask(cluster, operation, **tags):
        service = client().create_service(
            "{http://www.cisco.com/AXLAPIService/}AXLAPIBinding",
            f"https://{cluster.address}:8443/axl/",
        )
        return zeep.helpers.serialize_object(service[operation](**tags), dict)

    def configure(cluster, role, server=""):
        ask(cluster, "updateIlsConfig", role=role, registrationServer=server, activateIls=True,
            synchronizeClustersEvery="30", activatedServers="", deactivatedServers="",
            useTls=False, enableUsePassword=True, usePassword=ils_site.ILS_PASSWORD)  # fmt: skip

    def config(cluster, **tags):
        return ask(cluster, "getIlsConfig", returnedTags={}, **tags)["return"]["ilsConfig"]

    def remotes():
        tags = {"clusterId": "", "fullyQualifiedName": ""}
        answer = ask(hub, "listRemoteCluster", searchCriteria={"clusterId": "%"}, returnedTags=tags)
        return {r["clusterId"]: r["fullyQualifiedName"] for r in answer["return"]["remoteCluster"]}

    with contextlib.ExitStack() as stack:
        hub, spoke = (
            stack.enter_context(contextlib.closing(Telephony(name, pki=node().pki))).start()
            for name in ("hub", "spoke")
        )
        for cluster in (hub, spoke):
            add_app_user(ils_site.name_cluster(cluster), "axl", "axl")
        expect(config(hub)["role"] == "Stand Alone Cluster")
        configure(hub, "Hub Cluster")
        configure(spoke, "Spoke Cluster", hub.address)
        ils_site.wait_up_to_date(hub, spoke)
        seen = config(hub, clusterId="spoke")
        expect(holds(seen, {"role": "Spoke Cluster", "syncronizationStatus": "Up to Date"}), seen)
        expect(seen["lastContactTime"] and seen["lastDataRecieved"], seen)
        query = "select clusterid, fullyqualifiedname from remotecluster"
        (row,) = ask(hub, "executeSQLQuery", sql=query)["return"]["row"]
        expect([column.text for column in row] == ["spoke", spoke.address], row)
        updated = ask(hub, "doUpdateRemoteCluster", server="hub", clusterId="spoke")
        expect(updated["value"] == "true", updated)

        other = {"clusterId": "other", "fullyQualifiedName": "other.example"}
        uuid = ask(hub, "addRemoteCluster", remoteCluster=other)["return"]
        expect(remotes() == {"other": "other.example", "spoke": spoke.address}, remotes())
        ask(hub, "updateRemoteCluster", clusterId="other", uds={"enabled": False})
        got = ask(hub, "getRemoteCluster", uuid=uuid)["return"]["remoteCluster"]
        expect(holds(got, {**other, "uds": {"enabled": False}}), got)
        expect(ask(hub, "removeRemoteCluster", clusterId="other")["return"] == uuid)
        expect(list(remotes()) == ["spoke"])
        configure(spoke, "Stand Alone Cluster")
        expect(list(ils_site.clusters(hub)) == ["hub"])


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
