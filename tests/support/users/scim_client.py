# SPDX-License-Identifier: Apache-2.0
"""A SCIM source with its token, and the requests of an identity provider."""

from telephony.provisioning import ctl_json, web_session

USER = "urn:ietf:params:scim:schemas:core:2.0:User"
GROUP = "urn:ietf:params:scim:schemas:core:2.0:Group"
ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
MESSAGES = "urn:ietf:params:scim:api:messages:2.0:"


def new_token(node, holder, role="scim"):
    return ctl_json(node, "apitoken", "add", holder, "--role", role)["token"]


def members(*ids):
    return [{"value": one} for one in ids]


class Scim:
    """Each method checks the status, and returns the response's document."""

    def __init__(self, node, token):
        self.token, self.url = token, f"https://{node.address}:8443/scim/v2"
        self.session = web_session(node)
        self.session.headers.update({"Authorization": f"Bearer {token}",
                                     "Content-Type": "application/scim+json"})
        self.response = None

    @classmethod
    def added(cls, node, name, *options):
        node.ctl("scim", "add", name, *options)
        return cls(node, new_token(node, name))

    def call(self, method, path, body=None, status=200, scim_type=None, **params):
        content = {"data": body} if isinstance(body, bytes) else {"json": body}
        self.response = answer = self.session.request(
            method, f"{self.url}/{path}", params=params, timeout=60, **content)
        what = (method, path, str(body)[:300], answer.status_code, answer.text[:1000])
        assert answer.status_code == status, what
        if status == 204:
            assert not answer.content, what
            return None
        assert answer.headers["content-type"] == "application/scim+json", what
        document = answer.json()
        if status >= 400:
            assert document["schemas"] == [MESSAGES + "Error"] and document["detail"], what
            assert (document["status"], document.get("scimType")) == (str(status), scim_type), what
        return document

    def add_user(self, name, /, **attributes):
        body = {"schemas": [USER], "userName": name, **attributes}
        return self.call("POST", "Users", body, 201)["id"]

    def add_group(self, name, *ids):
        body = {"schemas": [GROUP], "displayName": name, "members": members(*ids)}
        return self.call("POST", "Groups", body, 201)["id"]

    def patch(self, path, *operations, status=None, scim_type=None):
        """An operation is (op, path) or (op, path, value). The path may be None."""
        listed = [{name: part for name, part in zip(("op", "path", "value"), one, strict=False)
                   if part is not None} for one in operations]
        return self.call("PATCH", path, {"schemas": [MESSAGES + "PatchOp"], "Operations": listed},
                         status or (204 if path.startswith("Groups") else 200), scim_type)

    def find(self, endpoint, text):
        return [one["id"] for one in self.call("GET", endpoint, filter=text)["Resources"]]

    def members_of(self, group):
        return {one["value"] for one in self.call("GET", f"Groups/{group}").get("members", [])}
