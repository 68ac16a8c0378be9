#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The Helm chart on a real Kubernetes, by the manual's commands, while stock clients chat.

The cases continue one another.
"""

import collections
import contextlib
import functools
import json
import pathlib
import socket
import subprocess
import sys
import threading
import types
import uuid
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import built_package
import cases
import manual
import released
import uploads
from cases import case, expect, wait_for
from kubernetes_cluster import ADDRESS, LIMIT_S, Kubernetes
from server import ROOT, make_certificate
from stock_client import StockClient
from wire import Wire

DOMAIN = "example.com"
HOST, REPOSITORY = f"chat.{DOMAIN}", "registry.example.com/presenced"
PASSWORD = "a long enough password"
LIBRARIES = {"alice": "slixmpp", "bob": "xmpp.js", "carol": "strophe"}
ONE_MACHINE = (
    " --set antiAffinity=preferred,resources.requests.cpu=10m"
    f" --set 'ingress.trustedNetworks={{{ADDRESS}}}'"
)
started = contextlib.ExitStack()
files: dict[str, str] = {}  # the content of each URL


def commands(heading: str) -> list[str]:
    return [command for _, command in manual.commands(f"start/kubernetes.md#{heading}")]


def install_command() -> str:
    return commands("Install")[-1] + ONE_MACHINE


@functools.cache
def kube() -> Kubernetes:
    k = Kubernetes(started)
    (k.folder / "presenced").symlink_to(ROOT)
    make_certificate(k.pki, "chat", "/CN=chat", f"subjectAltName=DNS:{DOMAIN},DNS:{HOST}")
    k.run("cp", "pki/chat.pem", "pki/chat.key", ".")
    k.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
    k.run("sh", "-ec", "\n".join(commands("Install")[:-1]))
    return k


def shell(command: str, status: int = 0) -> str:
    return kube().run("sh", "-c", command, statuses=(status,))


def ctl(*words: object, **options: Any) -> str:
    return kube().kubectl("exec", "-i", "im-0", "--", "presencectl", *words, **options)


def members() -> dict[str, Any]:
    nodes = json.loads(ctl("node", "list", "-o", "json"))["nodes"]
    return {node["name"]: node for node in nodes}


def xmpp_address() -> str:
    return str(kube().get("service", "im-xmpp")["spec"]["clusterIP"])


def publish_records() -> None:
    address = xmpp_address()
    kube().publish(
        f"{HOST}. A {ADDRESS}",
        f"{DOMAIN}. A {ADDRESS}",  # xmpp.js needs it beside the SRV record
        f"xmpp.{DOMAIN}. A {address}",
        f"_xmpp-client._tcp.{DOMAIN}. SRV 10 10 5222 xmpp.{DOMAIN}.",
    )
    # getent fails until the record is served. The wait needs the address.
    wait_for("DNS record", lambda: address in shell(f"getent hosts xmpp.{DOMAIN} || true"), 60)


@functools.cache
def install() -> None:
    """The last release is v1, and this tree v2."""
    k, release = kube(), released.PREVIOUS
    entrypoint = k.folder / "entrypoint"
    show = ["git", "show", f"{release}:deploy/container/entrypoint"]
    entrypoint.write_bytes(subprocess.check_output(show, cwd=ROOT))
    earlier = built_package.image_of(released.released_build(release), entrypoint)
    k.load_image(earlier, f"{REPOSITORY}:v1")
    k.load_image(built_package.image(), f"{REPOSITORY}:v2")
    shell(install_command())
    publish_records()
    for name in (*LIBRARIES, "dave"):
        ctl("user", "add", name, "--password-stdin", stdin=PASSWORD)


@functools.cache
def clients() -> list[StockClient]:
    install()
    made = []
    for name, library in LIBRARIES.items():
        person = types.SimpleNamespace(
            name=name, user_id=name, address=f"{name}@{DOMAIN}", password=PASSWORD
        )
        made.append(client := StockClient(library, kube(), person, HOST))
        started.callback(client.close)
        client.wait("online")
    return made


def expect_delivery(sender: StockClient, recipient: StockClient, sent: list[str]) -> None:
    """A library may drop a message that the server has not acknowledged."""
    wait_for("connections", lambda: sender.is_online and recipient.is_online, LIMIT_S)
    sender.send(recipient.address, last := uuid.uuid4().hex)
    recipient.wait_message(sender.address, last)
    acknowledged = {event[1] for event in sender.found("acked")} & set(sent)
    expect(acknowledged and not sender.found("returned"), sender.library, sender.events[-20:])
    for body in acknowledged - {event[3] for event in recipient.found("message")}:
        recipient.wait_message(sender.address, body)
    counts = collections.Counter(event[3] for event in recipient.found("message"))
    expect(all(counts[body] <= 1 for body in sent), recipient.library, counts.most_common(5))
    print(f"# {sender.library}: {sum(counts[body] for body in sent)} of {len(sent)} arrived")


@contextlib.contextmanager
def chatting() -> Iterator[None]:
    """Each client writes to the next one twice a second, until the cluster has settled again."""
    ring = list(zip(clients(), [*clients()[1:], clients()[0]], strict=True))
    sent = collections.defaultdict(list)
    stop = threading.Event()

    def write() -> None:
        while not stop.wait(0.5):
            for sender, recipient in ring:
                if sender.is_online:
                    sent[sender].append(body := uuid.uuid4().hex)
                    sender.send(recipient.address, body)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
        kube().kubectl("rollout", "status", "statefulset/im", f"--timeout={LIMIT_S}s")
        ctl("cluster", "wait", "--timeout", LIMIT_S)
    finally:
        stop.set()
        writer.join()
    for sender, recipient in ring:
        expect_delivery(sender, recipient, sent[sender])


def curl(*words: str, stdin: str = "") -> str:
    return kube().run("curl", "--fail", "-sS", "--cacert", "ca.pem", *words, stdin=stdin)


def share_files(count: int) -> None:
    """The Ingress spreads them over the pods."""

    def connect(port: int, limit_s: float) -> socket.socket:
        return kube().connect(xmpp_address(), port, limit_s)

    service = types.SimpleNamespace(pki=kube().pki, connect=connect)
    dave = Wire(service, is_direct=True, domain=DOMAIN)
    dave.login("dave", PASSWORD)
    dave.bind()
    for _ in range(count):
        text = uuid.uuid4().hex * 1000
        put, get = uploads.slot(dave, text)
        expect(get.startswith(f"https://{HOST}/upload/"), get)
        curl("-XPUT", "-HContent-Type: text/plain", "--data-binary", "@-", put, stdin=text)
        files[get] = text
    dave.leave()


def expect_files() -> None:
    for url, text in files.items():
        expect(curl(url) == text, url, "has changed")


def expect_quiet_check() -> None:
    ctl("setting", "set", "backup.warning_days", 0)
    found = json.loads(ctl("check", "-o", "json", statuses=(0, 4)))["findings"]
    # A busy machine's disk can be slow.
    problems = [f for f in found if f["state"] != "PASS" and f["id"] != "disk.write"]
    expect(not problems, problems)
    expect(any(f["id"] == "endpoints.public_url" for f in found), found)


def scale(count: int) -> None:
    shell(commands("Scale")[0].replace("replicas=5", f"replicas={count}"))
    names = {f"im-{number}" for number in range(count)}
    expect(set(members()) == names, members())
    claims = {f"persistentvolumeclaim/data-{name}" for name in names}
    wait_for(claims, lambda: set(kube().kubectl("get", "pvc", "-oname").split()) == claims, 60)


@case
def bad_values_and_missing_secrets_are_named() -> None:
    kube().kubectl("create", "secret", "generic", "short", "--from-literal=password=short")
    for value, cause in (
        ("replicas=2", "replicas"),
        ("replica=3", "replica"),
        ("domain=", "domain"),
        ("publicUrl=https://chat.test/chat", "publicUrl"),
        ("publicUrl=https://chat.test:70000", "publicUrl"),
        ("storage.size=20", "size"),
        ("services.xmpp.type=Balancer", "xmpp"),
        ("ingress.trustedNetworks={traefik}", "trustedNetworks"),
        ("tls.existingSecret=none", "tls.existingSecret: the secret default/none does not exist"),
        ("formation.existingSecret=im-tls", "default/im-tls has no key secret"),
        ("admin.existingSecret=short", "at least 15 characters in password"),
    ):
        error = shell(f"{install_command()} --set '{value}'", 1)
        expect(cause in error, value, error)
    error = shell(f"{install_command()} --namespace new --create-namespace", 1)
    expect("new/im-admin does not exist" in error, error)
    expect(not kube().get("statefulsets")["items"], "something was installed")


@case
def upgrade_from_the_last_release() -> None:
    with chatting():
        share_files(3)
        before = members()["im-0"]["version"]
        shell(f"{commands('Upgrade')[0]} --set replicas=1 --timeout 60s", 1)
        expect("upgrade the image first" in kube().kubectl("logs", "job/im-scale-down"))
        shell(commands("Upgrade")[0])
    expect(all(node["version"] != before for node in members().values()), members())
    expect_files()
    expect_quiet_check()


@case
def changes_that_would_break_the_cluster_are_refused() -> None:
    error = shell("kubectl scale statefulset im --replicas=1", 1)
    expect("use helm upgrade" in error, error)
    shell("kubectl scale statefulset im --replicas=0 --dry-run=server")
    error = shell(f"{commands('Upgrade')[0]} --set domain=other.test", 1)
    expect(f"domain: the cluster serves {DOMAIN}" in error, error)
    error = shell(f"{commands('Upgrade')[0]} --set storage.size=30Gi", 1)
    expect("storage: it must stay" in error, error)


def evict(pod: str, status: int) -> str:
    body = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
    path = f"/api/v1/namespaces/default/pods/{pod}/eviction"
    return kube().kubectl("create", "--raw", path, "-f", "-", stdin=body, statuses=(status,))


@case
def a_deleted_pod_returns_and_uses_up_the_disruption_budget() -> None:
    with chatting():
        pod = json.loads(ctl("session", "list", "-o", "json"))["sessions"][0]["node"]
        evict(pod, 0)
        error = evict("im-1" if pod == "im-0" else "im-0", 1)
        expect("disruption budget" in error, error)
        kube().kubectl("delete", "pod", pod)


@case
def a_killed_pod_returns() -> None:
    with chatting():
        pod = json.loads(ctl("session", "list", "-o", "json"))["sessions"][0]["node"]
        container = kube().get("pod", pod)["status"]["containerStatuses"][0]["containerID"]
        shell(f"ctr -n k8s.io tasks kill --signal KILL {container.rpartition('/')[2]}")
        kube().kubectl("delete", "pod", pod)


@case
def a_lost_volume_is_replaced() -> None:
    with chatting():
        share_files(6)
        before = members()["im-1"]["nodeId"]
        for command in commands("Replace a lost volume"):
            shell(command)
    expect(members()["im-1"]["nodeId"] != before, "it has kept its data")
    expect_files()


@case
def scaling_from_three_to_five_and_back() -> None:
    with chatting():
        scale(5)
        share_files(40)  # some have both copies on the new pods
        scale(3)
    expect_files()
    expect_quiet_check()


@case
def a_removed_name_joins_again_and_one_pod_keeps_its_quorum() -> None:
    with chatting():
        scale(4)
        share_files(12)
        scale(1)
    ctl("user", "add", "erin", "--password-stdin", stdin=PASSWORD)
    expect_files()


@case
def this_release_installs_with_its_own_formation_secret() -> None:
    install()
    shell("helm uninstall im --wait && kubectl delete pvc --all")
    shell("kubectl create secret generic own --from-literal=secret=$(openssl rand -hex 32)")
    shell(f"{install_command()} --set image.tag=v2,formation.existingSecret=own")
    publish_records()
    ctl("cluster", "wait", "--timeout", LIMIT_S)
    expect_quiet_check()
    shell("helm uninstall im")
    error = shell(f"{install_command()} --set replicas=1", 1)
    expect("data-im-1 is from a larger cluster" in error, error)


if __name__ == "__main__":
    with started:  # also after Ctrl+C
        sys.exit(cases.main(started.close))
