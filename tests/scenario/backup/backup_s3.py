#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Backups to S3, against SeaweedFS: paged listings, throttling, refused keys and damage."""

import collections
import contextlib
import copy
import functools
import itertools
import json
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from backup import seaweedfs
from backup.seaweedfs import ACCESS_KEY, READER_KEY, SECRET_KEY, Request, error
from cases import Skip, case, expect, wait_for
from clusterwork import REFUSED, USAGE, says
from messages.uploads import expect_downloads, upload
from release import debian_root
from server import ROOT, Server, free_address
from wire import signed_in

BUCKET = "backups"
started = contextlib.ExitStack()
uploaded = {}  # URL -> content
os.environ["no_proxy"] = os.environ.get("no_proxy", "") + ",127.0.0.0/8"  # presencectl reads it


@functools.cache
def s3():
    server = started.enter_context(contextlib.closing(seaweedfs.SeaweedFs()))
    server.shell(f"s3.bucket.create -name {BUCKET}")
    return server


@functools.cache
def node():
    made = started.enter_context(contextlib.closing(Server())).start()
    made.add_users("alice")
    wire = signed_in(made, "alice", "uploader")
    for size in (1, 3000, 20 << 20):  # the last has three parts
        data = os.urandom(size)
        uploaded[upload(made, wire, data)] = data
    wire.leave()
    return made


def file_of(name, text):
    (s3().folder / name).write_bytes(f"\ufeff{text}\r\n".encode())
    return s3().folder / name


def access(key=ACCESS_KEY, secret=SECRET_KEY):
    return (
        *("--passphrase-file", file_of("passphrase", "a long passphrase")),
        *("--s3-access-key", key, "--s3-secret-key-file", file_of("secret", secret)),
    )


def trusting(**credentials):
    return (*access(**credentials), "--ca-certificate", s3().ca)


def https(prefix, bucket=BUCKET):
    return f"s3:https://{s3().address}:{seaweedfs.HTTPS_PORT}/{bucket}/{prefix}"


@contextlib.contextmanager
def schedule(target, *options):
    arguments = ("--target", target, "--enabled", "false", "--megabytes-per-second", 500)
    node().ctl("backupschedule", "add", "s3", *arguments, *options)
    try:
        yield
    finally:
        node().ctl("backupschedule", "remove", "s3", "--yes")


@contextlib.contextmanager
def relayed(prefix, *options):
    with contextlib.closing(seaweedfs.Relay(s3())) as relay:
        relay.target = f"s3:{relay.url}/{BUCKET}/{prefix}"
        with schedule(relay.target, *access(), *options):
            yield relay


def ask(*arguments):
    return json.loads(node().ctl(*arguments, "-o", "json").stdout)


def listed(*target):
    return ask("backup", "list", *target).get("backups", [])


def take():
    done = ask("backup", "run")
    expect(not done.get("warning"), done)
    return done["backup"]


def fails(arguments, *words, code=REFUSED):
    done = node().ctl(*arguments, may_fail=True)
    says(done, code, *words)
    expect(SECRET_KEY not in done.stdout + done.stderr, "the secret key was shown")


def stored(prefix):
    return s3().files(f"{BUCKET}/{prefix}")


def largest(prefix):
    return max(files := stored(prefix), key=files.get)


@case
def backups_are_incremental_expire_and_restore():
    target, region = https("site/a.1"), ("--s3-region", "eu-central-1")
    with schedule(target, *trusting(), *region, "--keep-count", 2):
        says(node().ctl("backupschedule", "test", "s3"), 0, "can be written and removed")
        take()
        first = stored("site")
        names = [take(), take()]
        backups = listed()
        expect([b["name"] for b in backups] == names, backups)
        expect(backups == listed(target, *trusting(), *region), "the target lists others")
        expect(int(backups[1]["sentSize"]) < int(backups[1]["totalSize"]) / 10, backups)
        expect(set(first) - set(stored("site")), "nothing of the first backup was deleted")
        says(node().ctl("backup", "verify"), 0, "verified")
        node().ctl("backupschedule", "update", "s3", "--enabled", "true")
        says(node().ctl("check", "backup", "-o", "json"), 0, "has 2 backups of schedule s3")
        for shown in (
            node().ctl("backupschedule", "show", "s3", "-o", "json").stdout,
            node().ctl("config", "export").stdout,
        ):
            expect(ACCESS_KEY in shown and SECRET_KEY not in shown, shown)
        audit = node().ctl("audit", "-o", "json").stdout
        expect(SECRET_KEY not in audit + node().log.read_text(), "the secret key was logged")
        with contextlib.closing(Server(name="fresh")) as fresh:
            before = stored("site")
            fresh.start_blank()
            restore = ("cluster", "restore", target, *trusting(key=READER_KEY), "--isolated")
            says(fresh.ctl(*restore), 0, names[1], "3 uploaded")
            fresh.is_formed = True
            expect_downloads(fresh.wait_clients(), uploaded)
            for command in (("backup", "run"), ("backupschedule", "test", "s3")):
                done = fresh.ctl(*command, may_fail=True)
                expect(done.returncode and "isolated" in done.stdout + done.stderr, done)
            expect(stored("site") == before, "the drill changed the target")


@case
def a_configuration_file_sets_up_the_target():
    document = node().folder / "config.yaml"
    with schedule(https("file"), *trusting()):
        document.write_text(node().ctl("config", "export").stdout)
    for name in re.findall(r"env: (\w+(?:PASSPHRASE|S3_SECRET_KEY))", document.read_text()):
        node().environment[name] = SECRET_KEY
    node().ctl("config", "apply", "-f", document)
    try:
        node().ctl("config", "diff", "-f", document)
        says(node().ctl("backupschedule", "test", "s3"), 0, "can be written and removed")
    finally:
        node().ctl("backupschedule", "remove", "s3", "--yes")


@case
def listings_have_several_pages():
    """Other people's files fill the first pages, and their names end them."""
    with relayed("paged") as relay:
        name = take()
        folder = "/".join(largest("paged").split("/")[:3])
        for n in range(1001):
            s3().filer("PUT", f"{BUCKET}/paged/a{n:04}/x", b"x")
            s3().filer("PUT", f"{folder}/backups/0 {n:04} é&=%+{n}", b"x")
            s3().filer("PUT", f"{folder}/backups/1{n:04}", b"x")
        relay.requests.clear()
        expect([b["name"] for b in listed(relay.target, *access())] == [name], "not found")
        afters = {r.partition("start-after=")[2] for r in relay.requests if "start-after" in r}
        expect(len(afters) == 3, "the pages began after", afters)
        names = [name, take()]
        expect([b["name"] for b in listed() if not b.get("error")] == names, listed())
        others = [path for path in stored("paged") if re.search("/backups/[01]", path)]
        expect(len(others) == 2002, "other files were deleted:", len(others))


@case
def a_doubtful_listing_deletes_nothing():
    def is_catalog(request):
        return "list-type" in request.path and re.search("backups%2F(&|$)", request.path)

    def page(truncated, rest=""):
        body = f"<ListBucketResult><IsTruncated>{truncated}</IsTruncated>{rest}</ListBucketResult>"
        return 200, {}, body.encode()

    def begins_empty(request):
        if relay.requests[-1:] == relay.requests:
            return None  # the first request loses its connection
        if is_catalog(request) and "continuation-token=" not in request.path:
            prefix = re.search("prefix=([^&]+)", request.path)[1].replace("%2F", "/")
            # SeaweedFS's token is a key, and this one comes before all others.
            return page("true", f"<NextContinuationToken>{prefix}0+</NextContinuationToken>")
        return request.forward()

    with relayed("doubt") as relay:
        names, before = [take()], set(stored("doubt"))
        relay.answer = lambda r: error(404, "NoSuchKey") if is_catalog(r) else r.forward()
        fails(("backup", "run"), "404 NoSuchKey")
        relay.answer = lambda r: page("false") if is_catalog(r) else r.forward()
        done = ask("backup", "run")
        expect("retention did not run" in done["warning"], done)
        expect(before <= set(stored("doubt")), before - set(stored("doubt")))
        relay.requests.clear()
        relay.answer = begins_empty
        names += [done["backup"], take()]
        expect([b["name"] for b in listed(relay.target, *access())] == names, listed())
        for name in names:
            says(node().ctl("backup", "verify", "--backup", name), 0, "verified")


@case
def the_servers_own_throttle_delays_a_backup():
    """SeaweedFS allows one write at a time, and another client has begun one."""
    breaker = "s3.circuitBreaker -global -type Count -actions Write -apply -values"
    with relayed("throttled") as relay, contextlib.ExitStack() as rivals:

        def begin_write(request):  # the server refuses it if the deletion overtakes it
            rivals.enter_context(request.forward_head())
            return relay.deletion.forward()[0] in (429, 503)

        def answer(request):
            if request.command == "DELETE" and not relay.deletion:
                relay.deletion = copy.copy(request)  # a write that can be repeated
            if request.command == "PUT" and relay.deletion and not relay.is_held:
                relay.is_held = True
                wait_for("a refusal", lambda: begin_write(request), 30)
            if sum(status in (429, 503) for status in relay.statuses) >= 3:
                rivals.close()
            return request.forward()

        relay.is_held, relay.deletion, relay.answer = False, None, answer
        s3().shell(f"{breaker} 1")
        node().ctl("backupschedule", "test", "s3")
        try:
            take()
        finally:
            s3().shell(f"{breaker} 1000")
        expect(sum(status in (429, 503) for status in relay.statuses) >= 3, relay.statuses)
        says(node().ctl("backup", "verify"), 0, "verified")


@case
def every_kind_of_request_is_repeated():
    def lose_the_response(request):
        request.forward()

    def flip_a_bit(request):
        request.body = request.body and bytes([request.body[0] ^ 1]) + request.body[1:]
        return request.forward()

    faults = [
        lambda request: error(503, "SlowDown"),
        lambda request: error(200 if request.command == "POST" else 500, "InternalError"),
        lose_the_response,
    ]
    seen = collections.Counter()

    def answer(request):
        kind = (request.command, *re.findall(r"[?&]([\w-]+)=", request.path))
        seen[kind] += 1
        if request.command == "PUT" and seen[kind] == len(faults) + 3:
            return flip_a_bit(request)
        return (faults[seen[kind] - 1] if seen[kind] <= len(faults) else Request.forward)(request)

    with relayed("repeated", "--keep-count", 1) as relay:
        relay.answer = answer
        take()
        take()
        expect(len(seen) >= 8 and min(seen.values()) > len(faults), seen)
        says(node().ctl("backup", "verify"), 0, "verified")
        expect(not s3().files(f"{BUCKET}/.uploads"), "an unfinished upload stayed")


@case
def endless_throttling_backs_off_and_fails_or_is_cancelled():
    times = []

    def answer(_request):
        times.append(time.monotonic())
        return error(503, "SlowDown", **({"Retry-After": 2} if len(times) == 1 else {}))

    with relayed("endless") as relay:
        relay.answer = answer
        fails(("backup", "run"), "keeps answering 503 SlowDown: As the test wants.")
        gaps = [later - earlier for earlier, later in itertools.pairwise(times)]
        expect(gaps[0] >= 1.99 and gaps[-1] > 7 and 8 <= len(gaps) < 25, gaps)
        node().ctl("backup", "run", "--no-wait")
        wait_for("retries", lambda: len(times) > len(gaps) + 3, 30)
        node().ctl("backup", "cancel")
        wait_for("its end", lambda: not ask("backup", "status")["schedules"][0].get("run"))


@case
def refusals_name_their_cause():
    nobody = f"s3:https://{free_address()}:8334/{BUCKET}"
    rows = [
        (https("no"), lambda: trusting(secret="wrong"), "SignatureDoesNotMatch", "secret key"),
        (https("no"), lambda: trusting(key="AKIAOTHER"), "InvalidAccessKeyId", "--s3-access-key"),
        (https("no"), access, "is not trusted", "--ca-certificate"),
        (https("no", bucket="other"), trusting, "NoSuchBucket", "create the bucket"),
        (nobody, access, "is unreachable"),
    ]
    for target, options, *words in rows:
        with schedule(target, *options()):
            fails(("backup", "run"), *words)
            fails(("cluster", "verify", target, *options()), *words)
            node().ctl("backupschedule", "update", "s3", "--enabled", "true")
            checked = node().ctl("check", "backup", may_fail=True)
            expect(checked.returncode and words[0] in checked.stdout, checked)
    with schedule(https("no"), *trusting(key=READER_KEY)):
        fails(("backup", "run"), "cannot write", "403 AccessDenied", "list, read, write and delete")
    expect(not stored("no"), stored("no"))
    expect(SECRET_KEY not in node().log.read_text(), "the secret key was logged")


@case
def bad_settings_are_refused():
    with contextlib.closing(Server()) as alone:
        (secret := alone.start().folder / "secret").write_text(SECRET_KEY)
        key = ("--s3-access-key", ACCESS_KEY, "--s3-secret-key-file", secret)
        good = f"s3:https://{free_address()}:8334/b"
        for target, options, words in (
            ("s3://bucket/prefix", key, "names its endpoint"),
            (good[:-2], key, "names its bucket"),
            (good + "/a b", key, "letters, digits"),
            (good, key[:2], "needs an access key and a secret key"),
            (good, (*key, "--s3-region", "eu:1"), "region"),
            (good, (*key, "--ca-certificate", secret), "not a PEM certificate"),
            (good, (*key, "--s3-virtual-host"), "not an address"),
            (good, (*key, "--s3-credentials-path", secret), "not both"),
        ):
            for command in (("backupschedule", "add", "s3", "--target"), ("cluster", "verify")):
                done = alone.ctl(
                    *command, target, "--passphrase-file", secret, *options, may_fail=True
                )
                expect(done.returncode in (REFUSED, USAGE) and words in done.stderr, done)
        add = ("backupschedule", "add", "s3", "--target", good, "--passphrase-file", secret)
        for options, words in (
            (("--s3-credentials-path", "relative"), "absolute path"),
            ((*key, "--s3-encryption", "rot13"), "AES256"),
            ((*key, "--s3-kms-key", "alias/a"), "needs the encryption aws:kms"),
            ((*key, "--s3-encryption", "aws:kms", "--s3-kms-key", "a b"), "ID, alias or ARN"),
        ):
            done = alone.ctl(*add, *options, may_fail=True)
            expect(done.returncode in (REFUSED, USAGE) and words in done.stderr, done)
        alone.ctl(*add, *key, "--enabled", "false", "--s3-encryption", "AES256")
        os.mkfifo(alone.folder / "pipe")
        for name, words in (
            ("absent", "absent: No such file"),
            ("pipe", "must be a regular file"),
            ("secret", "it needs aws_access_key_id"),
        ):
            options = ("--s3-access-key", "", "--s3-credentials-path", alone.folder / name)
            alone.ctl("backupschedule", "update", "s3", *options, "--s3-encryption", "")
            done = alone.ctl("backupschedule", "test", "s3", may_fail=True)
            output = done.stdout + done.stderr
            expect(done.returncode and words in output and SECRET_KEY not in output, done)


@case
def temporary_credentials_are_renewed_during_a_backup():
    """SeaweedFS issues and checks both tokens. The relay lets the first one expire early."""
    first, second = s3().assume_role(), s3().assume_role()
    path = file_of("credentials", json.dumps({"Credentials": first}))
    contents = ["", json.dumps(second)]  # a shell's redirection first empties the file

    def answer(request):
        is_late = any("partNumber=2" in line for line in relay.requests)
        if is_late and request.headers["x-amz-security-token"] == first["SessionToken"]:
            if contents:
                path.write_text(contents.pop(0))
            return error(400, "ExpiredToken")
        return request.forward()

    options = (*access()[:2], "--s3-credentials-path", path)
    with contextlib.closing(seaweedfs.Relay(s3())) as relay:
        relay.answer, target = answer, f"s3:{relay.url}/{BUCKET}/temporary"
        with schedule(target, *options):
            name = take()
            expect(relay.statuses.count(400) == 2, relay.statuses)
            says(node().ctl("cluster", "verify", target, *options), 0, "verified", name)
            path.write_text(json.dumps(first))
            fails(("backup", "run"), "answers 400 ExpiredToken", "renew the file")
            path.write_text(json.dumps(second | {"SessionToken": ""}))
            fails(("backup", "run"), "InvalidAccessKeyId")
    expect(first["SessionToken"] not in node().log.read_text(), "the token was logged")


@case
def a_bucket_that_demands_server_side_encryption():
    """With AWS's rules: a new object needs the header, and other requests must lack it."""
    header, confirmed, kms_requests = "x-amz-server-side-encryption", set(), []

    def answer(request):
        query = request.path.partition("?")[2]
        begins_object = (request.command, query) in (("PUT", ""), ("POST", "uploads="))
        if begins_object != (header in request.headers):
            return error(403, "AccessDenied") if begins_object else error(400, "InvalidArgument")
        status, headers, body = request.forward()
        if request.command == "GET" and not query and status < 300:
            confirmed.add(headers.get(header.title()))
        if request.headers[header] == "aws:kms":
            kms_requests.append((request.headers[f"{header}-aws-kms-key-id"], status, body))
            return error(400, "KMS.NotFoundException")
        return status, headers, body

    with relayed("encrypted") as relay:
        relay.answer = answer
        fails(("backup", "run"), "403 AccessDenied", "--s3-encryption")
        node().ctl("backupschedule", "update", "s3", "--s3-encryption", "aes256")
        take()
        says(node().ctl("cluster", "verify", relay.target, *access()), 0, "verified")
        expect(confirmed == {"AES256"}, confirmed)
        kms = ("--s3-encryption", "aws:kms", "--s3-kms-key", "alias/backups")
        node().ctl("backupschedule", "update", "s3", *kms)
        fails(("backup", "run"), "KMS.NotFoundException")
        # SeaweedFS has no key service here, but it checks the signature first.
        key, status, body = kms_requests[0]
        expect(key == "alias/backups" and status != 403, key, status, body)


@case
def damage_is_found_and_repaired():
    with relayed("damaged") as relay:

        def damage_when_read(request):
            status, headers, body = request.forward()
            return status, headers, body[::-1] if len(body) > 1 << 20 else body

        relay.answer = damage_when_read
        fails(("backup", "run"), "was damaged when it was read back")
        expect(max(stored("damaged").values()) < 1 << 20, "the damaged file stayed")
        relay.answer = Request.forward
        name, path = take(), largest("damaged")
        content = bytearray(s3().filer("GET", path))
        content[10 << 20] ^= 1
        s3().filer("PUT", path, content)
        fails(("backup", "verify"), "lacks 0 database files and 1 uploads", path[-32:])
        expect(s3().filer("GET", path + ".damaged") == content, "it was not set aside")
        expect(listed()[0]["damage"] and path not in stored("damaged"), listed())
        take()
        says(node().ctl("backup", "verify", "--backup", name), 0, "verified")
        s3().filer("PUT", path, b"")
        fails(("cluster", "verify", relay.target, *access()), "is damaged or truncated")
        s3().filer("DELETE", path)
        fails(("cluster", "verify", relay.target, *access()), "is missing")


@case
def a_full_bucket_and_a_server_without_conditional_writes():
    def full(request):
        return error(403, "QuotaExceeded") if "partNumber=2" in request.path else request.forward()

    def unconditional(request):
        is_known = "If-None-Match" not in request.headers
        return request.forward() if is_known else error(501, "NotImplemented")

    with relayed("full") as relay:
        relay.answer = full
        fails(("backup", "run"), "the target is full", "QuotaExceeded", "keep fewer backups")
        expect(not s3().files(f"{BUCKET}/.uploads"), "an unfinished upload stayed")
        relay.answer = unconditional
        take()
        says(node().ctl("backup", "verify"), 0, "verified")


@case
def a_killed_node_resumes_and_leaves_no_parts():
    is_sending = threading.Event()

    def answer(request):
        if "partNumber=2" not in request.path:
            return request.forward()
        is_sending.set()
        return None

    with relayed("killed", "--takeover-seconds", 4) as relay:
        relay.answer = answer
        node().ctl("backup", "run", "--no-wait")
        expect(is_sending.wait(60), "no second part")
        node().kill()
        expect(s3().files(f"{BUCKET}/.uploads"), "no part was stored")
        relay.answer = Request.forward
        node().start()
        wait_for("its end", lambda: not ask("backup", "status")["schedules"][0].get("run"), 60)
        says(node().ctl("backup", "verify"), 0, "verified")
        expect(not s3().files(f"{BUCKET}/.uploads"), "an unfinished upload stayed")


@case
def the_proxy_reaches_a_bucket_in_the_host_name():
    """Only the proxy knows the host."""
    target = f"s3:http://{seaweedfs.DOMAIN}/{BUCKET}/proxied"
    options = (*access(), "--s3-virtual-host")
    with contextlib.closing(seaweedfs.Relay(s3())) as proxy:
        host, port = proxy.server_address
        node().ctl("proxy", "update", "--host", host, "--port", port)
        node().environment["http_proxy"] = proxy.url
        try:
            with schedule(target, *options):
                name = take()
            says(node().ctl("cluster", "verify", target, *options), 0, "verified", name)
            hosts = {request.split("/")[2] for request in proxy.requests}
            expect(hosts == {f"{BUCKET}.{seaweedfs.DOMAIN}"} and stored("proxied"), hosts)
            proxy.requests.clear()
            node().ctl("proxy", "update", "--except", "127.0.0.0/8")
            with schedule(https("direct"), *trusting()):
                node().ctl("backupschedule", "test", "s3")
            expect(not proxy.requests, proxy.requests)
        finally:
            del node().environment["http_proxy"]
            node().ctl("proxy", "update", "--host", "", "--except", "")


@case
def the_libcurl_of_debian_13_signs_correctly():
    """Runs the other cases again, with this build's programs on Debian 13's libraries."""
    if platform.freedesktop_os_release().get("VERSION_ID") == "13":
        raise Skip("the other cases have used it")
    if not shutil.which("mmdebstrap"):
        raise Skip("./deploy/packages release")
    build = pathlib.Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release"))
    host = debian_root.host
    with tempfile.TemporaryDirectory(prefix="presenced-libcurl-") as name:
        folder = pathlib.Path(name)
        apt = host("apt-config", "dump", "--no-empty", "Acquire::http", "Acquire::Check-Date")
        host(
            *("mmdebstrap", "--variant=extract", "--include=libcurl4t64", "trixie"),
            *(f"--aptopt={line}" for line in apt.splitlines()),
            *(folder / "root", f"deb {debian_root.mirror('Debian')} trixie main"),
        )
        (libraries,) = (path.parent for path in folder.glob("root/usr/lib/*/libcurl.so.4"))
        loader = f"{next(libraries.glob('ld-linux*'))} --library-path {libraries}"
        for program in ("presenced", "presencectl"):
            loaded = host(*loader.split(), "--list", build / program)
            expect(f"{libraries}/libcurl.so.4" in loaded, loaded)
            (folder / program).write_text(f'#!/bin/sh\nexec {loader} {build / program} "$@"\n')
            (folder / program).chmod(0o755)
        names = (
            backups_are_incremental_expire_and_restore,
            listings_have_several_pages,
            a_doubtful_listing_deletes_nothing,
            the_servers_own_throttle_delays_a_backup,
            every_kind_of_request_is_repeated,
            refusals_name_their_cause,
            damage_is_found_and_repaired,
            a_killed_node_resumes_and_leaves_no_parts,
            the_proxy_reaches_a_bucket_in_the_host_name,
        )
        done = subprocess.run(
            [sys.executable, "-B", __file__, *(one.__name__ for one in names)],
            env={**os.environ, "PRESENCED_BUILD": name},
            capture_output=True,
            text=True,
            check=False,
        )
        passed = re.findall(r"(?m)^ok \d+ (?!.*SKIP)", done.stdout)
        expect(done.returncode == 0 and len(passed) >= len(names), done.stdout, done.stderr)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
