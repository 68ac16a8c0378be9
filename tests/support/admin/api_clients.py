# SPDX-License-Identifier: Apache-2.0
"""For generated admin API clients. OpenAPI Generator comes from Maven Central at its first use."""

import os
import re
import sys

from server import ROOT
from tools import maven
from tools.folder_lock import locked_folder

# The latest that Maven can fetch: it does not find the parent POM of 7.29.0.
OPENAPI_GENERATOR = "7.27.0"
JAR = ROOT / f"build/tests/openapi-generator/openapi-generator-cli-{OPENAPI_GENERATOR}.jar"


def install_openapi_generator():
    with locked_folder(JAR.parent):
        if not JAR.exists():
            maven.fetch(f"org.openapitools:openapi-generator-cli:{OPENAPI_GENERATOR}", JAR.parent)


def restart_isolated():
    """Runs this script again in a network namespace with only loopback."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    os.execvpe("unshare", ["unshare", "--net", *user, "sh", "-c", 'ip link set lo up && exec "$@"',
                           "sh", sys.executable, "-B", *sys.argv],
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
