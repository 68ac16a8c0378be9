# SPDX-License-Identifier: Apache-2.0
"""A folder, published over HTTPS on port 443 of a loopback address."""
import contextlib
import functools
import http.server
import ssl
import threading

from server import free_address, make_certificate


class Handler(http.server.SimpleHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def finish(self):
        super().finish()
        with contextlib.suppress(OSError):
            self.request.unwrap()  # Debian 13's apt requires close_notify

    def translate_path(self, path):
        return super().translate_path(path.removeprefix(self.server.prefix))

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def static_site(folder, host, prefix, pki):
    """Yields the address that the host name must resolve to."""
    make_certificate(pki, "web", "/CN=web", f"subjectAltName=DNS:{host}")
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(pki / "web.pem", pki / "web.key")
    handler = functools.partial(Handler, directory=folder)
    with http.server.ThreadingHTTPServer((free_address(), 443), handler) as web:
        web.prefix, web.socket = prefix, context.wrap_socket(web.socket, server_side=True)
        threading.Thread(target=web.serve_forever, daemon=True).start()
        try:
            yield web.server_address[0]
        finally:
            web.shutdown()
