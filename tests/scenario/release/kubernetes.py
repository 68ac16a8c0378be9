#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The Helm chart on a real Kubernetes, by the manual's commands, while stock clients chat.

The cases continue one another.
"""

import base64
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
from collections.abc import Callable, Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from company.stock_client import StockClient
from messages import uploads
from release import built_package, released
from release.kubernetes_cluster import ADDRESS, LIMIT_S, Kubernetes
from server import ROOT, make_authority, make_certificate
from tools import manual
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
chatters = contextlib.ExitStack()
values: dict[str, Any] = {  # of the rendered chart
    "domain": DOMAIN,
    "publicUrl": f"https://{HOST}",
    "image": {"repository": REPOSITORY, "tag": "v1"},
    "tls": {"existingSecret": "im-tls"},
    "admin": {"existingSecret": "im-admin"},
    "antiAffinity": "preferred",
    "resources": {"requests": {"cpu": "10m"}},
    "ingress": {"trustedNetworks": [ADDRESS]},
}
files: dict[str, str] = {}  # the content of each URL


def commands(heading: str) -> list[str]:
    return [command for _, command in manual.commands(f"start/kubernetes.md#{heading}")]


def install_command() -> str:
    return commands("Install")[-1] + ONE_MACHINE


@functools.cache
def kube() -> Kubernetes:
    k = Kubernetes(started)
    started.enter_context(chatters)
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
def load_images() -> None:
    """The last release is v1, and this tree v2."""
    k, release = kube(), released.PREVIOUS
    entrypoint = k.folder / "entrypoint"
    show = ["git", "show", f"{release}:deploy/container/entrypoint"]
    entrypoint.write_bytes(subprocess.check_output(show, cwd=ROOT))
    earlier = built_package.image_of(released.released_build(release), entrypoint)
    k.load_image(earlier, f"{REPOSITORY}:v1")
    k.load_image(built_package.image(), f"{REPOSITORY}:v2")


@functools.cache
def install() -> None:
    load_images()
    shell(install_command())
    admit_clients()


def admit_clients() -> None:
    publish_records()
    for name in (*LIBRARIES, "dave"):
        ctl("user", "add", name, "--password-stdin", stdin=PASSWORD)


@functools.cache
def clients() -> list[StockClient]:
    made = []
    for name, library in LIBRARIES.items():
        person = types.SimpleNamespace(
            name=name, user_id=name, address=f"{name}@{DOMAIN}", password=PASSWORD
        )
        made.append(client := StockClient(library, kube(), person, HOST))
        chatters.callback(client.close)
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
def chatting(installation: Callable[[], None] = install) -> Iterator[None]:
    """Each client writes to the next one twice a second, until the cluster has settled again."""
    installation()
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

    def findings_once_names_resolve() -> Any:
        """A new pod's DNS record can appear after the pod is ready."""
        found = json.loads(ctl("check", "-o", "json", statuses=(0, 4)))["findings"]
        return all("does not resolve" not in f["seen"] for f in found) and found

    found = wait_for("DNS records of all pods", findings_once_names_resolve, 60)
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
        ("ingress.trustedNetworks=null", "trustedNetworks"),
        ("tls.existingSecret=none", "tls.existingSecret: the secret default/none does not exist"),
        ("formation.existingSecret=im-tls", "default/im-tls has no key secret"),
        ("ca.existingSecret=short", "default/short has no key tls.crt"),
        ("image.digest=v2", "digest"),
        ("merge.deployment.kind=Deployment", "deployment"),
        ("serviceMonitor.enabled=true", "serviceMonitor.existingSecret"),
        ("scaleDownTo=1", "only for `helm template`"),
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


def rendering(**changes: Any) -> str:
    (kube().folder / "values.yaml").write_text(json.dumps(values | changes))
    return commands("Argo CD")[0].partition("|")[0]


def apply(**changes: Any) -> None:
    values.update(changes)
    rendering()
    for command in commands("Argo CD"):
        shell(command)


def refusal(**changes: Any) -> str:
    return shell(f"{rendering(**changes)} | kubectl apply --dry-run=server -f -", 1)


def expect_second_apply_changes_nothing() -> None:
    def state() -> dict[str, Any]:
        """The status of a pod or of the StatefulSet may change by itself."""
        kinds = "statefulsets,pods,pdb,jobs,services,ingresses,secrets,roles,networkpolicies"
        return {
            f"{one['kind']}/{one['metadata']['name']}": [
                one["metadata"]["uid"],
                one["metadata"].get("generation") or one["metadata"]["resourceVersion"],
            ]
            for one in kube().get(kinds)["items"]
            if one["kind"] != "Pod" or "presenced/task" not in one["metadata"]["labels"]
        }

    before = state()
    expect(shell(rendering()) == shell(rendering()), "two renderings differ")
    shell(f"{rendering()} | kubectl diff -f -")
    apply()
    expect(state() == before, before, state())


@functools.cache
def install_rendering() -> None:
    load_images()
    chatters.close()
    clients.cache_clear()
    files.clear()
    shell("helm uninstall im --ignore-not-found --wait && kubectl delete jobs,pods,pvc --all")
    apply()
    admit_clients()


@case
def every_object_takes_extra_fields() -> None:
    schema = json.loads((ROOT / "deploy/helm/values.schema.json").read_text())
    keys = schema["properties"]["merge"]["propertyNames"]["enum"]
    command = rendering(
        merge={key: {f"extra-{key}": "yes"} for key in keys},
        networkPolicy={"enabled": True},
        serviceMonitor={"enabled": True, "existingSecret": "token"},
        enabled=True,
    )
    documents = shell(command).split("\n---\n")
    expect(all("extra-all:" in one for one in documents), documents)
    expect(not [key for key in keys if f"extra-{key}:" not in "".join(documents)], documents)
    expect(all(one.count("\nextra-") == 2 for one in documents), "an object has no key")
    shell(command.replace("template im", "lint --strict"))


@case
def a_rendering_installs_and_is_applied_again() -> None:
    install_rendering()
    expect(len(members()) == 3, members())
    expect_second_apply_changes_nothing()


def define_service_monitors() -> None:
    """The Prometheus Operator is missing, so the kind has no schema."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    kube().create(
        {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": "servicemonitors.monitoring.coreos.com"},
            "spec": {
                "group": "monitoring.coreos.com",
                "scope": "Namespaced",
                "names": {"kind": "ServiceMonitor", "plural": "servicemonitors"},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
            },
        }
    )
    kube().kubectl("wait", "crd", "--all", "--for=condition=established")


def selected(kind: str, selector: dict[str, Any]) -> list[Any]:
    labels = ",".join(map("=".join, selector["matchLabels"].items()))
    return list(kube().get(kind, "-l", labels)["items"])


def expect_metrics() -> None:
    """Scrapes as the ServiceMonitor describes it."""
    spec = kube().get("servicemonitor", "im")["spec"]
    [endpoint], [targets] = spec["endpoints"], selected("endpointslices", spec["selector"])
    [port] = [one["port"] for one in targets["ports"] if one["name"] == endpoint["port"]]
    source, name = endpoint["authorization"]["credentials"], endpoint["tlsConfig"]["serverName"]
    token = base64.b64decode(kube().get("secret", source["name"])["data"][source["key"]]).decode()
    expect(len(targets["endpoints"]) == 3, targets)
    for target in targets["endpoints"]:
        route = ("--resolve", f"{name}:{port}:{target['addresses'][0]}")
        url = f"{endpoint['scheme']}://{name}:{port}{endpoint['path']}"
        expect("presenced_raft_is_leader" in curl(*route, "--oauth2-bearer", token, url))


def expect_network_policy() -> None:
    """This network plugin enforces none, so only the selectors are checked."""

    def pods(selector: dict[str, Any]) -> set[str]:
        found = selected("pods", selector)
        return {one["metadata"]["labels"]["app.kubernetes.io/component"] for one in found}

    spec = kube().get("networkpolicy", "im")["spec"]
    sources = {
        port["port"]: [pods(peer["podSelector"]) for peer in rule.get("from", [])]
        for rule in spec["ingress"]
        for port in rule["ports"]
    }
    expect(pods(spec["podSelector"]) == {"node"}, spec)
    anyone: dict[Any, Any] = {"https": [], "xmpp": [], "xmpps": []}
    expect(sources == anyone | {7500: [{"node"}], "admin": [{"node", "job"}]}, sources)


@case
def a_rendering_upgrades_with_a_digest_and_an_existing_ca() -> None:
    with chatting(install_rendering):
        share_files(3)
        before = members()["im-0"]["version"]
        listed = shell(f"ctr -n k8s.io images list name=={REPOSITORY}:v2")
        digest = listed.splitlines()[1].split()[2]
        shell(f"ctr -n k8s.io images tag {REPOSITORY}:v2 {REPOSITORY}@{digest}")
        make_authority(kube().folder / "own")
        shell("kubectl create secret tls own-ca --cert=own/ca.pem --key=own/ca.key")
        token = ctl("apitoken", "add", "prometheus", "--role", "viewer").strip()
        kube().kubectl("create", "secret", "generic", "viewer", f"--from-literal=token={token}")
        define_service_monitors()
        apply(
            image={"repository": REPOSITORY, "digest": digest},
            ca={"existingSecret": "own-ca"},
            serviceMonitor={"enabled": True, "existingSecret": "viewer"},
            networkPolicy={"enabled": True},
            merge={"statefulSet": {"spec": {"template": {"metadata": {"labels": {"a": "b"}}}}}},
        )
    expect(all(node["version"] != before for node in members().values()), members())
    expect(len(selected("pods", {"matchLabels": {"a": "b"}})) == 3, "the pods lack the label")
    expect_files()
    expect_quiet_check()
    expect_metrics()
    expect_network_policy()
    expect_second_apply_changes_nothing()


@case
def a_rendering_scales_down_in_two_steps() -> None:
    with chatting(install_rendering):
        expect("domain: it cannot change" in refusal(domain="other.test"))
        expect("first apply scaleDownTo" in refusal(replicas=1))
        expect("value replicas" in shell("kubectl scale statefulset im --replicas=1", 1))
        share_files(6)
        apply(scaleDownTo=1)
        apply(scaleDownTo=0, replicas=1)
    expect(set(members()) == {"im-0"}, members())
    expect_files()


if __name__ == "__main__":
    with started:  # also after Ctrl+C
        sys.exit(cases.main(started.close))
