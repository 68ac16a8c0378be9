# SPDX-License-Identifier: Apache-2.0
"""A SIP client and the Presence Web Service watch a user of another cluster or server."""

from cases import expect
from login import tokens
from server import DOMAIN
from sip import pws, sip_site
from sip.agent import Agent, uri
from telephony.provisioning import add_app_user

LIST = {"Supported": "eventlist"}
MEMBERS = {
    **LIST,
    "Require": "recipient-list-subscribe",
    "Content-Disposition": "recipient-list",
    "Content-Type": "application/resource-lists+xml",
}


def shows(*words):
    return lambda notify: all(word in notify.body for word in words)


def approved_watch(node, contact):
    """A new user without an XMPP session asks by SIP, and the contact's client approves."""
    address = contact.jid.partition("/")[0]
    phone = Agent(node, *sip_site.sip_users(node, "phone"), "tcp")
    own = f"{phone.user}@{DOMAIN}"
    watch = phone.subscribe(address)
    expect(watch.next().state == "pending", watch.last)
    contact.until(lambda e: (e.get("type"), e.get("from")) == ("subscribe", own))
    contact.send(f"<presence to='{own}' type='subscribed'/>")
    expect(watch.until(shows(">open<")).state == "active", watch.last)
    return phone, watch


def web_user(node, name):
    application = f"app-{name}"
    add_app_user(node, application, "presence-api")
    tokens.wait_for_keys(node)
    return pws.application(node, application).login(name)


def watch_a_remote_user(node, contact):
    address = contact.jid.partition("/")[0]
    phone, watch = approved_watch(node, contact)
    contact.send("<presence><show>away</show><status>at &lt;lunch</status></presence>")
    watch.until(shows("away", "at &lt;lunch"))

    # Each of these is the first watcher on its node's hub, so it needs the answer to a probe.
    watch.refresh(expires=0)
    watch.until(lambda notify: notify.state == "terminated")
    roster = phone.subscribe(f"{phone.user}-list", headers=LIST)
    expect(shows(uri(address), "at &lt;lunch")(roster.next()), roster.last)
    web = web_user(node, phone.user)
    expect(web.poll(address) == "AWAY", web.poll(address))

    body = ('<resource-lists xmlns="urn:ietf:params:xml:ns:resource-lists"><list>'
            f'<entry uri="{uri(address)}"/></list></resource-lists>')
    members = phone.subscribe("rls", headers=MEMBERS, body=body)
    members.until(shows("at &lt;lunch"))
    contact.send("<presence type='unavailable'/>")
    members.until(shows(">closed<"))
    contact.send("<presence/>")
    members.until(shows(">open<"))

    watch = phone.subscribe(address)
    watch.until(shows(">open<"))
    contact.send(f"<presence to='{phone.user}@{DOMAIN}' type='unsubscribed'/>")
    watch.until(lambda notify: notify["Subscription-State"] == "terminated;reason=rejected")
    expect(web.poll(address) == "UNKNOWN")
    phone.close()
