#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SAML metadata from a URL: key rollovers, and refreshes that fail."""

import contextlib
import functools
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import tokens
from login.identity_provider import Login, OidcProvider, SamlProvider, instant, wait_for_provider
from server import Cluster
from telephony.provisioning import ctl_json, findings

LIMIT_S = 30
started = contextlib.ExitStack()


@functools.cache
def site():
    cluster = started.enter_context(contextlib.closing(Cluster(2)))
    node = cluster.leader()
    node.add_users("alice")
    tokens.enable(node)
    return cluster, started.enter_context(contextlib.closing(OidcProvider(node.pki)))


def with_attribute(saml, attribute):
    return saml.metadata().replace(" entityID=", f" {attribute} entityID=")


@contextlib.contextmanager
def provider(metadata):
    """Yields the follower, once it has the metadata."""
    cluster, web = site()
    node = cluster.followers()[0]
    web.saml_metadata = metadata
    trust = ("--ca-certificate", node.pki / "ca.pem")
    node.ctl("idp", "add", "corp", "--metadata-url", web.issuer + "/saml", *trust)
    node.ctl("sso", "update", "--provider", "corp")
    try:
        wait_for_provider(node, "corp")
        wait_for("the metadata", lambda: stored(node).get("entityId"), LIMIT_S)
        yield node
    finally:
        node.ctl("sso", "update", "--provider", "")
        node.ctl("idp", "remove", "corp", "--yes")


def stored(node):
    return ctl_json(node, "idp", "show", "corp")


def logs_in(node, saml):
    login = Login(node)
    return login.post(saml.answer(login, "alice")).status_code != 403


@case
def an_unknown_key_causes_one_refresh():
    web = site()[1]
    old, new = SamlProvider(), SamlProvider()
    web.requests.clear()
    with provider(old.metadata()) as node:
        expect(logs_in(node, old))
        web.saml_metadata = new.metadata()
        wait_for("a login with the new key", lambda: logs_in(node, new), LIMIT_S)
        end = time.monotonic() + 3
        while time.monotonic() < end:
            expect(not logs_in(node, old), "the withdrawn key is still trusted")
        # The leader fetches once for each of the provider's three versions, and the follower once
        # for the unknown keys. Either of them can be the first to see the new key.
        expect(len(web.requests) <= 3 + 1, "refreshes are not limited", web.requests)


@case
def a_failed_refresh_keeps_the_metadata_and_is_reported():
    web = site()[1]
    saml, other = SamlProvider(), SamlProvider()
    with provider(good := saml.metadata()) as node:
        for number, (document, words) in enumerate([
            (None, "HTTP 500"),
            ("<html/>", "no identity provider"),
            (other.metadata().replace(other.ENTITY, "urn:other"), "another entityID"),
            (with_attribute(other, f'validUntil="{instant(-60)}"'), "validUntil has passed"),
            ("x" * 1_100_000, "too large"),
            (good, ""),
        ]):  # fmt: skip
            web.saml_metadata = document
            node.ctl(
                "idp", "update", "corp", "--scopes", f"openid {number}"
            )  # fetches it

            def is_reported(words=words):
                text = findings(node, "sso").get("sso.metadata", "")
                return words in text if words else "keeps its old" not in text

            wait_for(f"the finding '{words}'", is_reported, LIMIT_S)
            expect(logs_in(node, saml), words)


@case
def cache_duration_schedules_the_refresh():
    old, new = SamlProvider(), SamlProvider()
    with provider(with_attribute(old, 'cacheDuration="PT1S"')) as node:
        web, before = site()[1], stored(node)["metadata"]
        fetches = len(web.requests)
        time.sleep(5)
        expect(len(web.requests) <= fetches + 1, "the lower bound is ignored")
        web.saml_metadata = new.metadata()
        wait_for("the new key", lambda: stored(node)["metadata"] != before, 120)
        expect(logs_in(node, new))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
