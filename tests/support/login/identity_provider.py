# SPDX-License-Identifier: Apache-2.0
"""Identity providers that can be told to lie, and a browser's part of a login, without a browser.
tests/interop/identity_providers.py has real ones."""

import base64
import datetime
import hashlib
import http.server
import json
import secrets
import ssl
import threading
import time
import zlib
from urllib.parse import urlsplit

import requests
from cases import expect, wait_for
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from jwcrypto import jwk, jwt
from login import tokens
from lxml import etree
from server import free_address, make_certificate

SAML = "urn:oasis:names:tc:SAML:2.0"
DSIG = "http://www.w3.org/2000/09/xmldsig#"
C14N = "http://www.w3.org/2001/10/xml-exc-c14n#"
XENC = "http://www.w3.org/2001/04/xmlenc#"
XENC11 = "http://www.w3.org/2009/xmlenc11#"
DIGESTS = {
    "sha1": DSIG + "sha1",
    "sha224": "http://www.w3.org/2001/04/xmldsig-more#sha224",
    "sha256": XENC + "sha256",
    "sha384": "http://www.w3.org/2001/04/xmldsig-more#sha384",
    "sha512": XENC + "sha512",
}
ALGORITHMS = {
    "sha256": (hashes.SHA256(), "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256"),
    "sha1": (hashes.SHA1(), DSIG + "rsa-sha1"),
}


def text64(data):
    return base64.b64encode(data).decode()


def instant(offset_s):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + offset_s))


def canonical(xml):
    return etree.tostring(
        etree.fromstring(xml), method="c14n", exclusive=True, with_comments=False
    )


def new_certificate(key, days):
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "idp.test")])
    now = datetime.datetime.now(datetime.UTC)
    return x509.CertificateBuilder(
        name, name, key.public_key(), 1, now.replace(tzinfo=None) - datetime.timedelta(1),
        now.replace(tzinfo=None) + datetime.timedelta(days),
    ).sign(key, hashes.SHA256())


def encrypted_key(metadata, key, transport, digest, mask, label):
    """For the service provider with this metadata. A parameter that is None is left out."""
    der = base64.b64decode(etree.fromstring(metadata.encode()).findtext(
        f".//*[@use='encryption']//{{{DSIG}}}X509Certificate"))
    digest_hash, mask_hash = (getattr(hashes, (n or "sha1").upper())() for n in (digest, mask))
    scheme = padding.OAEP(padding.MGF1(mask_hash), digest_hash, label)
    value = x509.load_der_x509_certificate(der).public_key().encrypt(
        key, padding.PKCS1v15() if transport == "rsa-1_5" else scheme)
    parameters = [
        label and f"<e:OAEPparams>{text64(label)}</e:OAEPparams>",
        digest and f'<DigestMethod xmlns="{DSIG}" Algorithm="{DIGESTS[digest]}"/>',
        mask and f'<MGF xmlns="{XENC11}" Algorithm="{XENC11}mgf1{mask}"/>',
    ]
    return f"""<e:EncryptedKey><e:EncryptionMethod
 Algorithm="{XENC11 if transport == "rsa-oaep" else XENC}{transport}"
>{"".join(filter(None, parameters))}</e:EncryptionMethod><e:CipherData>
<e:CipherValue>{text64(value)}</e:CipherValue></e:CipherData></e:EncryptedKey>"""


def encrypt(metadata, assertion, transport="rsa-oaep", digest="sha256", mask="sha256", label=None,
            is_gcm=True, is_key_inside=True):
    """An EncryptedAssertion; by default with the algorithms of Keycloak 26."""
    key, plain = secrets.token_bytes(32), assertion.encode()
    start = secrets.token_bytes(12 if is_gcm else 16)
    if is_gcm:
        value = AESGCM(key).encrypt(start, plain, None)
    else:
        rest = 16 - len(plain) % 16
        value = Cipher(algorithms.AES(key), modes.CBC(start)).encryptor().update(
            plain + bytes([rest] * rest))
    wrapped = encrypted_key(metadata, key, transport, digest, mask, label)
    inside = f'<KeyInfo xmlns="{DSIG}">{wrapped}</KeyInfo>' if is_key_inside else ""
    return f"""<a:EncryptedAssertion xmlns:e="{XENC}"><e:EncryptedData Type="{XENC}Element">
<e:EncryptionMethod Algorithm="{XENC11 + "aes256-gcm" if is_gcm else XENC + "aes256-cbc"}"/>
{inside}<e:CipherData><e:CipherValue>{text64(start + value)}</e:CipherValue></e:CipherData>
</e:EncryptedData>{"" if is_key_inside else wrapped}</a:EncryptedAssertion>"""


def encrypt_rsa_1_5(metadata, assertion):
    return encrypt(metadata, assertion, "rsa-1_5", None, None, is_gcm=False)


class SamlProvider:
    ENTITY = "https://idp.test/metadata"

    def __init__(self):
        self.key = rsa.generate_private_key(65537, 2048)

    def metadata(self, days=365):
        der = new_certificate(self.key, days).public_bytes(serialization.Encoding.DER)
        return f"""<EntityDescriptor xmlns="{SAML}:metadata" entityID="{self.ENTITY}">
<IDPSSODescriptor protocolSupportEnumeration="{SAML}:protocol"><KeyDescriptor use="signing">
<KeyInfo xmlns="{DSIG}"><X509Data><X509Certificate>{base64.encodebytes(der).decode()}
</X509Certificate></X509Data></KeyInfo></KeyDescriptor><SingleSignOnService
 Binding="{SAML}:bindings:HTTP-Redirect" Location="https://idp.test/login?tenant=1"/>
</IDPSSODescriptor></EntityDescriptor>"""

    def sign(self, xml, algorithm="sha256"):
        """Puts an enveloped signature after the first Issuer."""
        digest, method = ALGORITHMS[algorithm]
        info = f"""<SignedInfo xmlns="{DSIG}"><CanonicalizationMethod Algorithm="{C14N}"/>
<SignatureMethod Algorithm="{method}"/><Reference URI="#{etree.fromstring(xml).get("ID")}">
<Transforms><Transform Algorithm="{DSIG}enveloped-signature"/><Transform Algorithm="{C14N}"/>
</Transforms><DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha256"/>
<DigestValue>{text64(hashlib.sha256(canonical(xml)).digest())}</DigestValue></Reference>
</SignedInfo>"""
        value = text64(self.key.sign(canonical(info), padding.PKCS1v15(), digest))
        der = new_certificate(self.key, 1).public_bytes(serialization.Encoding.DER)
        signature = (  # the certificate in it must not be believed
            f"{info}<SignatureValue>{value}</SignatureValue><KeyInfo><X509Data>"
            f"<X509Certificate>{text64(der)}</X509Certificate></X509Data></KeyInfo>"
        )
        return xml.replace(
            "</a:Issuer>", f'</a:Issuer><Signature xmlns="{DSIG}">{signature}</Signature>', 1
        )

    def assertion(self, login, user, attribute="uid", **changes):
        """Unsigned. start, end and auth are seconds from now."""
        v = {"issuer": self.ENTITY, "audience": login.audience, "recipient": login.callback,
             "request": login.id, "start": -5, "end": 300, "auth": 0,
             "context": f"{SAML}:ac:classes:Password", **changes}
        return f"""<a:Assertion xmlns:a="{SAML}:assertion" ID="_{secrets.token_hex(16)}"
 Version="2.0" IssueInstant="{instant(0)}"><a:Issuer>{v["issuer"]}</a:Issuer><a:Subject>
<a:NameID Format="{SAML}:nameid-format:transient">_transient</a:NameID>
<a:SubjectConfirmation Method="{SAML}:cm:bearer"><a:SubjectConfirmationData
 NotOnOrAfter="{instant(v["end"])}" Recipient="{v["recipient"]}" InResponseTo="{v["request"]}"/>
</a:SubjectConfirmation></a:Subject>
<a:Conditions NotBefore="{instant(v["start"])}" NotOnOrAfter="{instant(v["end"])}">
<a:AudienceRestriction><a:Audience>{v["audience"]}</a:Audience></a:AudienceRestriction>
</a:Conditions><a:AuthnStatement AuthnInstant="{instant(v["auth"])}"><a:AuthnContext>
<a:AuthnContextClassRef>{v["context"]}</a:AuthnContextClassRef></a:AuthnContext>
</a:AuthnStatement><a:AttributeStatement><a:Attribute Name="{attribute}">
<a:AttributeValue>{user}</a:AttributeValue></a:Attribute></a:AttributeStatement></a:Assertion>"""

    def response(self, content, status="Success"):
        return f"""<p:Response xmlns:p="{SAML}:protocol" xmlns:a="{SAML}:assertion" ID="_response"
 Version="2.0" IssueInstant="{instant(0)}"><a:Issuer>{self.ENTITY}</a:Issuer><p:Status>
<p:StatusCode Value="{SAML}:status:{status}"/></p:Status>{content}</p:Response>"""

    def answer(self, login, user, **changes):
        """A response with a signed assertion."""
        return self.response(self.sign(self.assertion(login, user, **changes)))


class Login:
    """A browser that a node has sent to the provider; by default for an OAuth client."""

    def __init__(self, node, url=None, session=None, **parameters):
        self.node = node
        self.session = session or tokens.trust(requests.Session(), node)
        query, self.verifier = tokens.authorization_request(state="a&b", **parameters)
        url = url or tokens.url(node, tokens.AUTHORIZE)
        answer = self.session.get(
            url, params=None if "?" in url else query, allow_redirects=False, timeout=60
        )
        self.follow(answer)

    def follow(self, answer):
        """Reads a redirect to the provider."""
        self.location, self.request = answer.headers.get("location"), tokens.redirected(answer)
        self.cookie = "; ".join(f"{c.name}={c.value}" for c in self.session.cookies)
        if "SAMLRequest" in self.request:
            xml = zlib.decompress(base64.b64decode(self.request["SAMLRequest"]), -15)
            self.xml = root = etree.fromstring(xml)
            self.id, self.audience = root.get("ID"), root[0].text
            self.callback = root.get("AssertionConsumerServiceURL")
        else:
            self.id, self.callback = self.request["state"], self.request["redirect_uri"]

    def send(self, method, at=None, cookie=None, **options):
        """at: another node than the one that began the login."""
        url = tokens.url(at, urlsplit(self.callback).path) if at else self.callback
        headers = {"Cookie": self.cookie if cookie is None else cookie}
        return self.session.request(
            method, url, headers=headers, allow_redirects=False, timeout=60, **options
        )

    def post(self, response, **options):
        form = {"SAMLResponse": base64.encodebytes(response.encode()), "RelayState": self.id}
        return self.send("POST", data=form, **options)

    def redeem(self, answer, token_url=None):
        """The access token for the code in the redirect to the OAuth client."""
        return self.tokens(answer, token_url)["access_token"]

    def tokens(self, answer, token_url=None):
        result = tokens.redirected(answer)
        expect(result["state"] == "a&b", result)
        form = {"grant_type": "authorization_code", "code": result["code"],
                "client_id": tokens.CLIENT_ID, "redirect_uri": tokens.REDIRECT_URI,
                "code_verifier": self.verifier}
        issued = self.session.post(
            token_url or tokens.url(self.node, tokens.TOKEN), data=form, timeout=60
        )
        expect(issued.status_code == 200, issued.text)
        return issued.json()


def expect_refusal(node, answer, words, status=403):
    """The node's last refusal in the log has these words. The line precedes the reply."""
    expect(answer.status_code == status, words, answer.status_code, answer.text, node.tail(5))
    lines = [line for line in node.log.read_text().splitlines() if "login refused" in line]
    expect(words in lines[-1], words, "is not in", lines[-1])


def wait_for_provider(node, name):
    """Until the node has applied `sso update --provider NAME`."""
    wait_for("the provider", lambda: json.loads(
        node.ctl("sso", "show", "-o", "json").stdout).get("provider", "") == name, 60)


class OidcHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        provider = self.server.provider
        provider.requests.append(self.path)
        document = provider.documents()[self.path]
        body = (document if isinstance(document, str) else json.dumps(document)).encode()
        self.send_response(500 if document is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def log_message(self, *_):
        pass


class OidcProvider:
    CLIENT = "presenced"

    def __init__(self, pki):
        address = free_address()
        make_certificate(pki, "oidc", "/CN=oidc", f"subjectAltName=IP:{address}")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pki / "oidc.pem", pki / "oidc.key")
        self.server = http.server.ThreadingHTTPServer((address, 0), OidcHandler)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.server.provider = self
        self.issuer = f"https://{address}:{self.server.server_port}"
        self.key, self.token, self.userinfo, self.requests = self.new_key(), "", {}, []
        self.saml_metadata = None
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    @staticmethod
    def new_key():
        return jwk.JWK.generate(kty="EC", crv="P-256", kid=secrets.token_hex(4))

    def documents(self):
        names = ("authorization_endpoint", "token_endpoint", "userinfo_endpoint", "jwks_uri")
        return {
            "/.well-known/openid-configuration":
                {"issuer": self.issuer, **{name: f"{self.issuer}/{name}" for name in names}},
            "/jwks_uri": {"keys": [json.loads(self.key.export_public())]},
            "/token_endpoint": {"id_token": self.token, "access_token": "opaque"},
            "/userinfo_endpoint": self.userinfo,
            "/saml": self.saml_metadata,
        }

    def id_token(self, login, key=None, algorithm="ES256", **changes):
        claims = {"iss": self.issuer, "aud": self.CLIENT, "sub": "42", "nonce": login.id,
                  "iat": int(time.time()), "exp": int(time.time()) + 300, **changes}
        token = jwt.JWT({"alg": algorithm, "kid": self.key["kid"]}, claims)
        token.make_signed_token(key or self.key)
        return token.serialize()

    def logout_token(self, key=None, **changes):
        claims = {"iss": self.issuer, "aud": self.CLIENT, "iat": int(time.time()),
                  "jti": secrets.token_hex(8),
                  "events": {"http://schemas.openid.net/event/backchannel-logout": {}}, **changes}
        token = jwt.JWT({"alg": "ES256", "kid": self.key["kid"], "typ": "logout+jwt"}, claims)
        token.make_signed_token(key or self.key)
        return token.serialize()

    def finish(self, login, token, **options):
        self.token = token
        return login.send("GET", params={"code": "code", "state": login.id}, **options)

    def close(self):
        self.server.shutdown()
        self.server.server_close()
