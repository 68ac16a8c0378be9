# SPDX-License-Identifier: Apache-2.0
"""One node's data as an earlier release stored it, for a case about that data's migration.

    def prepare_hold(node):               # runs with the old release, and may return facts
        ...
    with stored_by("0.2.0", prepare_hold) as (node, facts):

The data is in tests/scenario/release/stored/RELEASE-NAME.tar.xz. Only if that is missing is the
release built, and the function run. Commit the archive, and never replace it to let a test pass.
"""

import contextlib
import json
import re
import uuid

from cases import expect
from release.released import RELEASES, released_build
from release.stored_site import FOLDER, files_of, read_archive, unpack, write_archive
from server import Server
from users.slapd import MANAGER_PASSWORD, Slapd


def save(name, release, prepare):
    with contextlib.closing(Server()) as node:
        node.build = released_build(RELEASES[release])
        facts = prepare(node.start())
        expect(node.stop() == 0, node.tail())
        write_archive(name, files_of(node) | {"facts.json": json.dumps(facts).encode()})


@contextlib.contextmanager
def stored_by(release, prepare):
    """Gives a node that runs this tree's programs on that data, and what `prepare` returned."""
    name = f"{release}-{prepare.__name__.removeprefix('prepare_')}"
    if not (FOLDER / f"{name}.tar.xz").exists():
        save(name, release, prepare)
    files = read_archive(name)
    with contextlib.closing(Server()) as node:
        unpack(files, f"{node.name}/", node.folder / "data")
        node.is_formed = True
        yield node.start(), json.loads(files["facts.json"])


@contextlib.contextmanager
def same_directory(node, entries):
    """An LDAP server whose entries have the same entryUUID in every run."""

    def with_id(record):
        dn = re.match(".*", record)[0]
        return record.replace(dn, f"{dn}\nentryUUID: {uuid.uuid5(uuid.NAMESPACE_X500, dn)}", 1)

    with contextlib.closing(Slapd(map(with_id, entries), node.pki)) as slapd:
        yield slapd.start()


def reconnect_directory(node, name, slapd):
    options = ("--server", slapd.tls_uri, "--ca-certificate", slapd.ca, "--bind-password-stdin")
    node.insist("ldap", "update", name, *options, stdin=MANAGER_PASSWORD)
