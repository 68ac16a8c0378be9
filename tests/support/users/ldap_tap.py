# SPDX-License-Identifier: Apache-2.0
"""A relay in front of a test's LDAP server that records plaintext binds and searches."""

import contextlib
import select
import socket
import ssl
import threading
import time

from server import free_address
from users.slapd import MANAGER_DN, PORT

BIND, SEARCH = 0x60, 0x63  # RFC 4511, 4.2 and 4.5.1


def element(data):
    """The tag and content of a BER element, and what follows it; None if it is incomplete."""
    if len(data) < 2:
        return None
    start = 2 + (data[1] & 0x7F if data[1] & 0x80 else 0)
    end = start + (int.from_bytes(data[2:start], "big") if data[1] & 0x80 else data[1])
    return (data[0], data[start:end], data[end:]) if len(data) >= end else None


class LdapTap:
    """binds: the DN of each bind. searchers: the DN that each search's connection was bound as.
    searches: their requests, in BER.
    user_delay_s holds back the binds of users. With a CA, the relay itself uses ldaps. `rewrite`
    is a text in the responses and another of the same length to put in its place."""

    def __init__(self, server, ca=None, rewrite=(b"", b"")):
        self.target = (server.address, 636 if ca else PORT)
        self.ca, self.rewrite, self.rewritten = ca, rewrite, 0
        self.listener = socket.create_server((free_address(), 0))
        self.uri = "ldap://{}:{}".format(*self.listener.getsockname())
        self.binds, self.searchers, self.searches, self.open = [], [], [], set()
        self.accepted = self.user_delay_s = 0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                self.accepted += 1
                self.open.add(client)
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def connect(self):
        server = socket.create_connection(self.target)
        if not self.ca:
            return server
        context = ssl.create_default_context(cafile=self.ca)
        context.maximum_version = ssl.TLSVersion.TLSv1_2  # so that readable means data
        return context.wrap_socket(server, server_hostname=self.target[0])

    def request(self, client, server):
        """The next bytes from the client. Responses are passed on meanwhile."""
        while client not in select.select([client, server], [], [])[0]:
            if not (data := server.recv(65536)):
                return b""
            self.rewritten += data != data.replace(*self.rewrite)
            client.sendall(data.replace(*self.rewrite))
        return client.recv(65536)

    def serve(self, client):
        identity, data = "", b""
        with contextlib.suppress(OSError), client, self.connect() as server:
            while more := self.request(client, server):
                data += more
                while message := element(data):
                    operation, request, _ = element(element(message[1])[2])
                    if operation == BIND:
                        identity = element(element(request)[2])[1].decode()
                        self.binds.append(identity)
                        time.sleep(0 if identity == MANAGER_DN else self.user_delay_s)
                    elif operation == SEARCH:
                        self.searchers.append(identity)
                        self.searches.append(request)
                    server.sendall(data[: len(data) - len(message[2])])
                    data = message[2]
        self.open.discard(client)

    def disconnect(self):
        """Closes every connection, as a server does with idle ones."""
        for client in list(self.open):
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
        self.disconnect()
