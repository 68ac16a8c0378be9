#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Uploaded files (XEP-0363) in a cluster of three: any node takes and gives them, one of the two
that have a file may die, and a slot is for one file of one length."""
import asyncio
import http.client
import os
import pathlib
import ssl
import sys
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import slixmpp
from cases import case, expect, wait_for
from clusterwork import close, cluster
from server import DOMAIN, PASSWORD
from slixperson import connect as connect_client
from wire import show, signed_in

SERVICE = f"upload.{DOMAIN}"
NS = "{urn:xmpp:http:upload:0}"
PACE_S = 30  # a slower client is cut off after it


def connect(node, url="", **options):
    """To a node, whatever address the URL names: the DNS would name them all."""
    expect(not url or url.startswith(f"https://{SERVICE}:5443/upload/"), url)
    context = ssl.create_default_context(cafile=str(node.pki / "ca.pem"))
    return http.client.HTTPSConnection(node.address, 5443, context=context, timeout=60, **options)


def request(node, method, url, body=None, **fields):
    parts = urllib.parse.urlsplit(url)
    connection = connect(node, url)
    path = parts.path + ("?" + parts.query if parts.query else "")
    connection.request(method, path, body, {k.replace("_", "-"): v for k, v in fields.items()})
    answer = connection.getresponse()
    answer.bytes = answer.read()
    connection.close()
    return answer


def ask_slot(wire, size, name="a.txt", kind="text/plain"):
    kind = f" content-type='{kind}'" if kind else ""
    return wire.ask(f"<request xmlns='{NS[1:-1]}' filename='{name}' size='{size}'{kind}/>",
                    to=SERVICE)


def slot(wire, size, name="a.txt", kind="text/plain"):
    answer = ask_slot(wire, size, name, kind)
    expect(answer.get("type") == "result", show(answer))
    return [answer.find(f".//{NS}{one}").get("url") for one in ("put", "get")]


def upload(node, wire, data, name="a.txt", kind="text/plain"):
    put, get = slot(wire, len(data), name, kind)
    answer = request(node, "PUT", put, data, content_type=kind)
    expect(answer.status == 201, answer.status, answer.bytes)
    return put, get


@case
def is_found():
    wire = signed_in(cluster().nodes[0], "alice")
    items = wire.ask("<query xmlns='http://jabber.org/protocol/disco#items'/>", to=DOMAIN)
    expect(SERVICE in [i.get("jid") for i in items.iter() if i.get("jid")], show(items))
    info = wire.ask("<query xmlns='http://jabber.org/protocol/disco#info'/>", to=SERVICE)
    expect("max-file-size" in show(info) and str(50 << 20) in show(info), show(info))
    wire.leave()


@case
def any_node_takes_and_gives():
    nodes = cluster().nodes
    wire = signed_in(nodes[0], "alice")
    for taker in nodes:
        data = os.urandom(3_000_000)
        _, get = upload(taker, wire, data, "große Datei/../x.bin", "application/octet-stream")
        expect("/.." not in get and get.endswith("x.bin"), get)
        for giver in nodes:
            answer = request(giver, "GET", get)
            expect(answer.status == 200 and answer.bytes == data, giver.name, answer.status)
    wire.leave()


@case
def many_at_once():
    nodes = cluster().nodes
    wire = signed_in(nodes[0], "alice")
    files = [os.urandom(100_000 + i) for i in range(30)]
    slots = [slot(wire, len(data)) for data in files]
    with ThreadPoolExecutor(10) as pool:
        puts = pool.map(lambda i: request(nodes[i % 3], "PUT", slots[i][0], files[i],
                                          content_type="text/plain").status, range(30))
        expect(set(puts) == {201}, "not all were taken")
        gets = pool.map(lambda i: request(nodes[i % 2], "GET", slots[i][1]).bytes, range(30))
        expect(list(gets) == files, "not all came back as they were")
    wire.leave()


@case
def what_a_browser_is_told():
    node = cluster().nodes[0]
    wire = signed_in(node, "alice")
    _, page = upload(node, wire, b"<script>alert(1)</script>", "a.html", "text/html")
    _, picture = upload(node, wire, b"0123456789", "a.png", "image/png")
    answer = request(node, "GET", page)
    expect(answer.getheader("content-disposition") == "attachment" and
           answer.getheader("x-content-type-options") == "nosniff" and
           "sandbox" in answer.getheader("content-security-policy"), answer.getheaders())
    for kind in ("text/JavaScript", "text/css; charset=utf-8"):
        served = request(node, "GET", upload(node, wire, b"a{}", "a.txt", kind)[1])
        expect(served.getheader("content-type") == "application/octet-stream", kind)
    answer = request(node, "HEAD", picture)
    expect(answer.getheader("content-disposition") == "inline" and answer.bytes == b"" and
           answer.getheader("content-length") == "10", answer.getheaders())
    answer = request(node, "GET", picture, range="bytes=2-4")
    expect(answer.status == 206 and answer.bytes == b"234" and
           answer.getheader("content-range") == "bytes 2-4/10", answer.getheaders())
    expect(request(node, "GET", picture, range="bytes=10-").status == 416, "beyond the end")
    tag = answer.getheader("etag")
    expect(request(node, "GET", picture, if_none_match=tag).status == 304, "sent again")
    answer = request(node, "OPTIONS", picture)
    expect("PUT" in answer.getheader("access-control-allow-methods"), answer.getheaders())
    wire.leave()


@case
def a_slot_is_for_one_file():
    nodes = cluster().nodes
    wire = signed_in(nodes[0], "alice")
    put, get = slot(wire, 5)
    for what, status, url, body, kind in (
            ("shorter", 403, put, b"abcd", "text/plain"),
            ("longer", 403, put, b"abcdef", "text/plain"),
            ("of another type", 403, put, b"abcde", "text/html"),
            ("without a key", 403, get, b"abcde", "text/plain"),
            ("with a wrong key", 403, put[:-1] + ("0" if put[-1] != "0" else "1"), b"abcde",
             "text/plain"),
            ("for ever", 403, put.replace("until=1", "until=9"), b"abcde", "text/plain"),
            ("right", 201, put, b"abcde", "text/plain"),
            ("again", 409, put, b"vwxyz", "text/plain")):
        answer = request(nodes[0], "PUT", url, body, content_type=kind)
        expect(answer.status == status, what, answer.status, answer.bytes)
    for node in nodes[1:]:
        answer = request(node, "PUT", put, b"vwxyz", content_type="text/plain")
        expect(answer.status == 409, "taken twice, at", node.name, answer.status)
        expect(answer.bytes == b"This slot has already been used.\n", answer.bytes)
    expect(request(nodes[0], "GET", get).bytes == b"abcde", "another file")
    wire.leave()


@case
def nothing_else_is_given():
    node = cluster().nodes[0]
    for path in ("../node.yaml", "%2e%2e/%2e%2e/node-id", "a" * 31, "A" * 32 + "/x", "0" * 32 + "/x",
                 "..%2f" * 8, "", "0" * 32 + "/../../../../etc/passwd"):
        answer = request(node, "GET", f"https://{SERVICE}:5443/upload/{path}")
        expect(answer.status == 404, path, answer.status)


@case
def an_upload_that_breaks_off_leaves_nothing():
    node = cluster().nodes[0]
    wire = signed_in(node, "alice")
    put, get = slot(wire, 1_000_000)
    parts = urllib.parse.urlsplit(put)
    connection = connect(node)
    connection.putrequest("PUT", parts.path + "?" + parts.query)
    connection.putheader("content-length", "1000000")
    connection.putheader("content-type", "text/plain")
    connection.endheaders(b"x" * 500_000)
    ident = parts.path.split("/")[2]
    folder = node.folder / "data" / "uploads" / ident[:2]
    wait_for("a draft", lambda: list(folder.glob(ident + "*")))
    connection.close()
    wait_for("no draft", lambda: not list(folder.glob(ident + "*")))
    expect(request(node, "GET", get).status == 404, "half a file")
    answer = request(node, "PUT", put, b"y" * 1_000_000, content_type="text/plain")
    expect(answer.status == 201, "the slot is lost", answer.status)
    wire.leave()


@case
def who_is_too_slow_is_cut_off():
    node = cluster().nodes[0]
    wire = signed_in(node, "alice")
    parts = urllib.parse.urlsplit(slot(wire, 1_000_000)[0])
    connection = connect(node)
    connection.putrequest("PUT", parts.path + "?" + parts.query)
    connection.putheader("content-length", "1000000")
    connection.putheader("content-type", "text/plain")
    connection.endheaders(b"x")
    connection.sock.settimeout(PACE_S + 10)
    try:
        expect(connection.sock.recv(1) == b"", "an answer")
    except (ConnectionError, ssl.SSLError):
        pass
    wire.leave()


@case
def limits():
    node = cluster().nodes[0]
    wire = signed_in(node, "bob")
    answer = show(ask_slot(wire, (50 << 20) + 1))
    expect("file-too-large" in answer and str(50 << 20) in answer, answer)
    expect("bad-request" in show(ask_slot(wire, 0)), "an empty file")
    expect(node.ctl("setting", "set", "upload.url", "http://a.test", may_fail=True).returncode != 0,
           "not HTTPS")
    node.ctl("setting", "set", "upload.day_max", "1MiB")
    slot(wire, 600_000)
    answer = show(ask_slot(wire, 600_000))
    expect("resource-constraint" in answer and "retry" in answer and "stamp" in answer, answer)
    node.ctl("setting", "set", "upload.day_max", "--default")
    slot(wire, 600_000)
    wire.leave()


@case
def strangers_ask_at_the_rate_of_others():
    """Anybody may ask for a file, and a question may go on to every node."""
    node = cluster().nodes[0]
    node.ctl("setting", "set", "xmpp.rate", "16KiB")
    node.ctl("setting", "set", "xmpp.burst", "64KiB")
    connection, began = connect(node), time.monotonic()
    for i in range(16):  # 80 KiB more than may come at once
        connection.request("GET", f"/upload/{i:032x}/x", headers={"x-filler": 9000 * "x"})
        answer = connection.getresponse()
        expect(answer.status == 404 and answer.read(), answer.status)
    expect(time.monotonic() - began > 3, "as fast as it likes")
    connection.close()
    for name in ("xmpp.rate", "xmpp.burst"):
        node.ctl("setting", "set", name, "--default")


@case
def slixmpp_uploads():
    """A client's own library, with the address of a node in place of the DNS's."""
    node = cluster().nodes[0]

    async def run():
        client = slixmpp.ClientXMPP(f"carol@{DOMAIN}", PASSWORD.format("carol"))
        client.ca_certs = str(node.pki / "ca.pem")
        client.register_plugin("xep_0363")
        started = asyncio.get_event_loop().create_future()
        client.add_event_handler("session_start", started.set_result)
        connect_client(client, node.address)
        await asyncio.wait_for(started, 30)
        items = await client["xep_0030"].get_items(DOMAIN)
        expect(SERVICE in [str(i[0]) for i in items["disco_items"]["items"]], items)
        answer = await client["xep_0363"].request_slot(SERVICE, "s.txt", 5, "text/plain")
        urls = answer["http_upload_slot"]["put"]["url"], answer["http_upload_slot"]["get"]["url"]
        await client.disconnect()
        return urls

    put, get = asyncio.new_event_loop().run_until_complete(run())
    expect(request(node, "PUT", put, b"slix!", content_type="text/plain").status == 201, put)
    expect(request(node, "GET", get).bytes == b"slix!", get)


@case
def a_node_dies():
    """Last, for it takes a node away: two have each file."""
    nodes = cluster().nodes
    wire = signed_in(nodes[1], "alice")
    files = {}
    for i in range(6):
        data = os.urandom(10_000 + i)
        files[upload(nodes[0], wire, data)[1]] = data
    nodes[0].kill()
    for get, data in files.items():
        for node in nodes[1:]:
            expect(request(node, "GET", get).bytes == data, node.name, "has lost", get)
    upload(nodes[1], wire, b"goes on")
    wire.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
