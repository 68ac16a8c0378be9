#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Schemathesis against /openapi.json, and grpcurl by reflection. grpcurl comes from conda-forge.

The node runs in a network namespace with loopback only, because generated requests make it
connect to random addresses."""

import contextlib
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from server import Server
from tools import conda

GRPCURL = ("grpcurl", "1.9.3", "bin/grpcurl")


@case
def schemathesis_finds_no_server_error():
    node = Server().start()
    try:
        node.add_users("alice", "bob")
        token = node.ctl("apitoken", "add", "schemathesis", "--role", "admin").stdout.split()[-1]
        done = subprocess.run(
            [
                pathlib.Path(sys.executable).with_name("st"),
                "run",
                f"https://{node.address}:9443/openapi.json",
                "--no-color",
                "--tls-verify",
                node.pki / "ca.pem",
                "--header",
                f"Authorization: Bearer {token}",
                "--checks",
                "not_a_server_error,content_type_conformance,response_schema_conformance",
                "--exclude-path-regex",
                "^/v1/(events|events:follow|health:watch)$",  # streams without an end
                "--phases",
                "coverage,fuzzing",
                "--max-examples",
                "10",
                "--seed",
                "1",
                "--warnings",
                "off",
                "--request-timeout",
                "60",
            ],
            cwd=node.folder,
            capture_output=True,
            text=True,
            check=False,
        )
        print(
            "\n".join(
                "# " + line for line in done.stdout.splitlines()[-400 if done.returncode else -20 :]
            )
        )
        expect(done.returncode == 0, done.stderr)
    finally:
        expect(node.close() == 0, "the node crashed")


@case
def grpcurl_lists_and_calls():
    program = conda.program(*GRPCURL)
    node = Server().start()
    try:

        def grpcurl(*arguments, options=()):
            return subprocess.check_output(
                [
                    program,
                    "-cacert",
                    node.pki / "ca.pem",
                    "-cert",
                    node.pki / "admin.pem",
                    "-key",
                    node.pki / "admin.key",
                    *options,
                    f"{node.address}:9443",
                    *arguments,
                ],
                text=True,
            )

        services = grpcurl("list").split()
        expect("presenced.admin.v1.UserService" in services, services)
        expect(
            all("rpc " in grpcurl("describe", name) for name in services),
            "a service has no description",
        )
        grpcurl(
            "presenced.admin.v1.UserService/Create",
            options=("-d", '{"user": "erin", "password": "4 owls fly"}'),
        )
        users = json.loads(grpcurl("presenced.admin.v1.UserService/List"))["users"]
        expect(users[0]["user"].startswith("erin@"), users)
    finally:
        node.close()


def install_and_isolate():
    if os.environ.get("PRESENCED_ISOLATED") or "--list" in sys.argv:
        return
    with contextlib.suppress(cases.Unsupported):  # its case reports that
        conda.program(*GRPCURL)
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    os.execvpe(
        "unshare",
        [
            "unshare",
            "--net",
            *user,
            "sh",
            "-c",
            'ip link set lo up && exec "$@"',
            "sh",
            sys.executable,
            "-B",
            *sys.argv,
        ],
        {**os.environ, "PRESENCED_ISOLATED": "1"},
    )


if __name__ == "__main__":
    install_and_isolate()
    sys.exit(cases.main())
