# SPDX-License-Identifier: Apache-2.0
"""Sorts C files into groups that compile as one translation unit.

    source_groups.py FILE...     prints the group of each file, as a CMake list

Half of a file's compile time goes into its headers, which a group reads once. A group holds files
of one folder that define no name twice.
"""

import collections
import pathlib
import re
import sys

Group = tuple[list[pathlib.Path], set[str]]  # its files, and the names that they define
DEFINITIONS = (
    r"^static [^=(;{]*?(\w+)\s*[(\[=;,]",
    r"^(?:static )?(?:const )?(?:struct|union|enum) (\w+)(?: : \w+)? \{",
    r"^#define (\w+)",
    r"^(?:typedef .*|\}) \*?(\w+)(?:\[\w*\])*(?: =|[;,])",
    r"^static [^=(;{]*\(\*(\w+)",
)


def defined_names(path: pathlib.Path) -> set[str]:
    text = path.read_text()
    names = {name for pattern in DEFINITIONS for name in re.findall(pattern, text, re.M)}
    # The compiler would silently merge two variables of one name and type that lack an initializer.
    for statement in re.findall(r"^(?:static|\}) [^(){};]*;", text, re.M):
        names.update(re.findall(r", \**(\w+)", statement))
    for body in re.findall(r"^enum[^{(;]*\{(.*?)\}", text, re.M | re.S):
        names.update(re.findall(r"\b[A-Z]\w*(?=\s*(?:[=,]|/\*|$))", body))
    return names


def groups_of(paths: list[pathlib.Path]) -> list[list[pathlib.Path]]:
    folders: dict[pathlib.Path, list[Group]] = collections.defaultdict(list)
    for path in paths:
        # A macro that configures a header has no effect once another file has included that.
        is_alone = re.search(r"^#define .*^#include", path.read_text(), re.M | re.S)
        names, groups = defined_names(path), folders[path if is_alone else path.parent]
        group = next((group for group in groups if not group[1] & names), None)
        if not group:
            groups.append(group := ([], set()))
        group[0].append(path)
        group[1].update(names)
    return [files for groups in folders.values() for files, _ in groups]


if __name__ == "__main__":
    sources = [pathlib.Path(argument) for argument in sys.argv[1:]]
    first = {path: group[0].stem for group in groups_of(sources) for path in group}
    print(";".join(first[path] for path in sources), end="")
