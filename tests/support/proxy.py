# SPDX-License-Identifier: Apache-2.0
"""A TCP relay that passes bytes on unread. A test can cut its connections, or silence them."""
import socket
import threading


class Proxy:
    def __init__(self, address, port=5222, listen=("127.0.0.1", 0)):
        self.target = (address, port)
        self.listener = socket.create_server(listen)
        self.address, self.port = self.listener.getsockname()
        self.pairs = []
        self.silent = set()
        self.latest = ()  # both ends of the connection that last relayed bytes
        self.accepted = self.swallowed = 0  # connections; bytes
        self.bytes_left = None  # until silence()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            try:
                server = socket.create_connection(self.target)
            except OSError:
                client.close()
                continue
            self.accepted += 1
            self.pairs += [client, server]
            for one, other in ((client, server), (server, client)):
                threading.Thread(target=self.copy, args=(one, other), daemon=True).start()

    def copy(self, one, other):
        try:
            other.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := one.recv(65536):
                if (left := self.bytes_left) is not None:
                    self.silence(max(0, left - len(data)))
                if one in self.silent:
                    self.swallowed += len(data)
                else:
                    self.latest = (one, other)
                    other.sendall(data)
        except OSError:
            pass
        if one in self.silent:
            return
        for end in (one, other):
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass

    def silence(self, after_bytes=0):
        """The open connections still accept bytes, but forward neither them nor a close. New
        connections work. after_bytes: it happens once so many more have been relayed."""
        self.bytes_left = after_bytes or None
        if not after_bytes:
            self.silent.update(self.pairs)

    def cut(self):
        """Both ends see the connection break, without a word of XMPP."""
        for end in self.pairs:
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass
        self.pairs = []

    def close(self):
        self.listener.close()
        self.cut()
