#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Fails when folders call each other in a cycle, or a cycle of modules exceeds its limit.

usage: check_cycles.py LIMITS OBJECT...

A module calls another when its object file needs a symbol that the other defines.
"""
import re
import subprocess
import sys
from pathlib import Path

Graph = dict[str, set[str]]


def module_of(path: str) -> str:
    """build/dev/CMakeFiles/node.dir/node/worker.c.o is node/worker."""
    return re.sub(r".*\.dir/(\./)?|\.c\.o$", "", path)


def folder_of(module: str) -> str:
    """The first two levels of the module's folder; three in cluster/services."""
    depth = 3 if module.startswith("cluster/services/") else 2
    return "/".join(module.split("/")[:-1][:depth])


def call_graph(objects: list[str]) -> Graph:
    listing = subprocess.run(["nm", "--extern-only", "--portability", "--print-file-name",
                              *objects], capture_output=True, text=True, check=True).stdout
    rows = [(module_of(path), *rest.split()[:2])
            for path, _, rest in (line.rpartition(": ") for line in listing.splitlines())]
    owners = {symbol: module for module, symbol, kind in rows if kind != "U"}
    graph: Graph = {module_of(path): set() for path in objects}
    for module, symbol, kind in rows:
        if kind == "U" and symbol in owners:
            graph[module].add(owners[symbol])
    return graph


def reachable(graph: Graph, start: str) -> set[str]:
    found, frontier = {start}, {start}
    while frontier:
        frontier = set().union(*(graph[node] for node in frontier)) - found
        found |= frontier
    return found


def cycles(graph: Graph) -> list[tuple[str, ...]]:
    """The strongly connected components with more than one member."""
    reach = {node: reachable(graph, node) for node in graph}
    components = {tuple(sorted(other for other in reach[node] if node in reach[other]))
                  for node in graph}
    return sorted(component for component in components if len(component) > 1)


def main() -> int:
    lines = Path(sys.argv[1]).read_text().splitlines()
    limits = {line.split()[0]: int(line.split()[1]) for line in lines if not line.startswith("#")}
    modules = call_graph(sys.argv[2:])
    folders: Graph = {}
    for module, callees in modules.items():
        folders.setdefault(folder_of(module), set()).update(map(folder_of, callees))
    faults = [f"folders in a call cycle: {' '.join(cycle)}" for cycle in cycles(folders)]
    for cycle in cycles(modules):
        folder = folder_of(cycle[0])
        limit = limits.get(folder, limits["*"])
        if len(cycle) > limit:
            faults.append(f"{folder}: {len(cycle)} modules in a call cycle, at most {limit}: "
                          + " ".join(Path(module).name for module in cycle))
    print("\n".join(faults))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
