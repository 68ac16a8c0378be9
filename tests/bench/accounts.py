# SPDX-License-Identifier: Apache-2.0
"""The accounts of every server: u0, u1, ... with one password, and what is stored of it.

Peers get one salt for all, which is no advantage to them: nothing is derived at sign-in with
SCRAM, and PLAIN derives each time.
"""
import base64
import hashlib
import hmac

DOMAIN = "im.test"
PASSWORD = "load-owl-7"
ITERATIONS = 10000
SALT = b"bench-salt-16byt"


def names(count):
    return [f"u{number}" for number in range(count)]


def client_keys():
    """(client key, stored key, server key) of SCRAM-SHA-256 (RFC 5802, 3), raw."""
    salted = hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), SALT, ITERATIONS)
    client = hmac.digest(salted, b"Client Key", "sha256")
    return (client, hashlib.sha256(client).digest(),
            hmac.digest(salted, b"Server Key", "sha256"))


def verifier():
    """What a server stores: (stored key, server key), raw."""
    return client_keys()[1:]


def base64_text(data):
    return base64.b64encode(data).decode()


def keys_file(count):
    """What the generator remembers of the peers' accounts (load_keys.h): all have one salt."""
    client, _, server = map(base64_text, client_keys())
    return "".join(f"{name} {base64_text(SALT)} {ITERATIONS} {client} {server}\n"
                   for name in names(count))


def portable(numbers, group):
    """These accounts as an XEP-0227 file; each has the others of its group as contacts."""
    stored, server = map(base64_text, verifier())
    secret = ("<scram-credentials xmlns='urn:xmpp:pie:0#scram' mechanism='SCRAM-SHA-256'>"
              f"<iter-count>{ITERATIONS}</iter-count><salt>{base64_text(SALT)}</salt>"
              f"<server-key>{server}</server-key><stored-key>{stored}</stored-key>"
              "</scram-credentials>")

    def user(number):
        first = number - number % group
        items = "".join(f"<item jid='u{other}@{DOMAIN}' subscription='both'/>"
                        for other in range(first, first + group) if other != number)
        return (f"<user name='u{number}'>{secret}<query xmlns='jabber:iq:roster'>{items}</query>"
                "</user>\n")
    return (f"<server-data xmlns='urn:xmpp:pie:0'><host jid='{DOMAIN}'>\n"
            f"{''.join(map(user, numbers))}</host></server-data>\n")
