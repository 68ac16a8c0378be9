# SPDX-License-Identifier: Apache-2.0
"""A SOAP client of the Presence Web Service."""

import requests
import zeep
from login import tokens
from sip import pws


class Soap:
    """A strict zeep client, made from the node's WSDL."""

    def __init__(self, node, port, url=None):
        transport = zeep.Transport(session=tokens.trust(requests.Session(), node))
        self.service = zeep.Client(
            (url or pws.base_url(node)) + "/soap?wsdl",
            transport=transport,
            port_name=port,
            settings=zeep.Settings(strict=True),
        ).service

    def __call__(self, key, operation, **arguments):
        return self.service[operation](_soapheaders={"session-key": key}, **arguments)

    def login(self, name, **secret):
        return self.service.login(username=name, **secret).success["session-key"]

    def fetcher(self, key):
        return lambda number: {
            c.contactURI: c.presenceStatus
            for c in getattr(
                self(
                    key,
                    "getSubscribedPresence",
                    subscriptionID=number,
                    presenceType="BASIC_PRESENCE",
                ).basicPresenceList,
                "contact",
                [],
            )
        }
