# SPDX-License-Identifier: Apache-2.0
"""Generators of admin API clients, installed from PyPI and Maven Central at their first use."""

import os
import re
import sys

from folder_lock import locked_folder
from server import ROOT
from stock_client import run

# OpenAPI Generator's client needs urllib3 2, which Debian 12's requests does not accept.
PACKAGES = {"openapi-python-client": "0.29.0", "grpcio-tools": "1.86.1", "urllib3": "2.5.0",
            "requests": "2.32.5", "python-dateutil": "2.9.0.post0"}
VENV = ROOT / "build/tests" / "-".join(["api-clients", *PACKAGES.values()])
OPENAPI_GENERATOR = "7.27.0"
JAR = ROOT / f"build/tests/openapi-generator/openapi-generator-cli-{OPENAPI_GENERATOR}.jar"


def install():
    with locked_folder(VENV):
        if not (VENV / "installed").exists():
            run(sys.executable, "-m", "venv", "--system-site-packages", VENV)
            run(VENV / "bin/python", "-m", "pip", "install", "--no-compile",
                *map("==".join, PACKAGES.items()))
            (VENV / "installed").touch()


def install_openapi_generator():
    with locked_folder(JAR.parent):
        if not JAR.exists():
            run("mvn", "-q", "-B", "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy",
                f"-Dartifact=org.openapitools:openapi-generator-cli:{OPENAPI_GENERATOR}",
                f"-DoutputDirectory={JAR.parent}")


def restart_isolated():
    """Runs this script again with the packages, in a network namespace with only loopback."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    os.execvpe("unshare", ["unshare", "--net", *user, "sh", "-c", 'ip link set lo up && exec "$@"',
                           "sh", VENV / "bin/python", "-B", *sys.argv],
               {**os.environ, "PRESENCED_ISOLATED": "1"})


def snake_case(name):
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name).lower()


def used_schemas(document, part):
    """The schemas that a part of an OpenAPI document refers to, also indirectly."""
    used = {}
    while new := set(re.findall(r"#/components/schemas/([\w.]+)", repr(part))) - used.keys():
        part = {name: document["components"]["schemas"][name] for name in sorted(new)}
        used |= part
    return used
