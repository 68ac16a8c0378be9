# SPDX-License-Identifier: Apache-2.0
"""Uploading and downloading files (XEP-0363) at a given node, whatever host a URL names."""
import http.client
import ssl
import urllib.parse

from cases import expect
from wire import show

NS = "urn:xmpp:http:upload:0"


def transfer(node, method, url, body=None, **fields):
    context = ssl.create_default_context(cafile=str(node.pki / "ca.pem"))
    context.check_hostname = False
    connection = http.client.HTTPSConnection(node.address, 5443, context=context, timeout=60)
    parts = urllib.parse.urlsplit(url)
    connection.request(method, parts.path + ("?" + parts.query if parts.query else ""), body,
                       {"content-type": "text/plain"} if body else fields)
    answer = connection.getresponse()
    content = answer.read()
    connection.close()
    return answer.status, content


def slot(wire, data, domain=None):
    """Returns the URLs for PUT and GET."""
    domain = domain or wire.jid.split("/")[0].split("@")[1]
    answer = wire.ask(f"<request xmlns='{NS}' filename='a.txt' size='{len(data)}' "
                      "content-type='text/plain'/>", to=f"upload.{domain}")
    expect(answer.get("type") == "result", show(answer))
    return [answer.find(f".//{{{NS}}}{one}").get("url") for one in ("put", "get")]


def upload(node, wire, data, domain=None):
    """Returns the URL for downloads."""
    put, get = slot(wire, data, domain)
    status, content = transfer(node, "PUT", put, data)
    expect(status == 201, status, content)
    return get


def stored(node, url, folder=None):
    """The path of the node's copy, or of its entry in a list such as "damaged"."""
    name = urllib.parse.urlsplit(url).path.split("/")[2]
    return node.folder / "data/uploads" / (folder or name[:2]) / name


def expect_downloads(node, files):
    """files: the content of each URL."""
    for url, data in files.items():
        status, content = transfer(node, "GET", url)
        expect(status == 200 and content == data, node.address, url, status, len(content))
