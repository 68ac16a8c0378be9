# SPDX-License-Identifier: Apache-2.0
"""Compares the state databases of a cluster's nodes row by row, through RocksDB's C API."""

import ctypes
import ctypes.util
import functools
import signal
from ctypes import POINTER, byref, c_char_p, c_int, c_size_t, c_ubyte, c_void_p

from cases import expect, wait_for

LIMIT_S = 60
ATTEMPTS = 3
LOCAL_FAMILY = "default"  # the applied index, and the progress of this node's compaction
SIGNATURES = {  # name: result, arguments
    "options_create": (c_void_p, []),
    "options_destroy": (None, [c_void_p]),
    "readoptions_create": (c_void_p, []),
    "readoptions_destroy": (None, [c_void_p]),
    "list_column_families": (POINTER(c_char_p), [c_void_p, c_char_p, c_void_p, c_void_p]),
    "open_for_read_only_column_families": (
        c_void_p,
        [c_void_p, c_char_p, c_int, c_void_p, c_void_p, c_void_p, c_ubyte, c_void_p],
    ),
    "column_family_handle_destroy": (None, [c_void_p]),
    "close": (None, [c_void_p]),
    "create_iterator_cf": (c_void_p, [c_void_p, c_void_p, c_void_p]),
    "iter_seek_to_first": (None, [c_void_p]),
    "iter_valid": (c_ubyte, [c_void_p]),
    "iter_next": (None, [c_void_p]),
    "iter_key": (c_void_p, [c_void_p, c_void_p]),
    "iter_value": (c_void_p, [c_void_p, c_void_p]),
    "iter_get_error": (None, [c_void_p, c_void_p]),
    "iter_destroy": (None, [c_void_p]),
}


@functools.cache
def library():
    return ctypes.CDLL(ctypes.util.find_library("rocksdb"))


def rocksdb(name, *arguments):
    function = getattr(library(), "rocksdb_" + name)
    function.restype, function.argtypes = SIGNATURES[name]
    return function(*arguments)


def checked(name, *arguments):
    """Calls a function whose last argument receives an error text."""
    error = c_char_p()
    result = rocksdb(name, *arguments, byref(error))
    expect(not error.value, "RocksDB:", error.value)
    return result


def family_rows(database, family):
    rows, size = {}, c_size_t()
    options = rocksdb("readoptions_create")
    iterator = rocksdb("create_iterator_cf", database, options, family)
    rocksdb("iter_seek_to_first", iterator)
    while rocksdb("iter_valid", iterator):
        key = ctypes.string_at(rocksdb("iter_key", iterator, byref(size)), size.value)
        rows[key] = ctypes.string_at(rocksdb("iter_value", iterator, byref(size)), size.value)
        rocksdb("iter_next", iterator)
    checked("iter_get_error", iterator)
    rocksdb("iter_destroy", iterator)
    rocksdb("readoptions_destroy", options)
    return rows


def read_state(node):
    """{column family: {key: value}} of a stopped node."""
    path = bytes(node.folder / "data/statedb")
    options, size = rocksdb("options_create"), c_size_t()
    names = checked("list_column_families", options, path, byref(size))
    count = size.value
    families = (c_void_p * count)()
    database = checked(
        "open_for_read_only_column_families",
        *(options, path, count, names, (c_void_p * count)(*[options] * count), families, 0),
    )
    state = {names[i].decode(): family_rows(database, families[i]) for i in range(count)}
    for family in families:
        rocksdb("column_family_handle_destroy", family)
    rocksdb("close", database)
    rocksdb("options_destroy", options)
    return state


def stop_at_one_index(cluster):
    """Stops the nodes while the others are frozen, so that stopping commits no further entry."""

    def is_settled():
        return len({node["appliedIndex"] for node in cluster.status()["nodes"]}) == 1

    wait_for("equal applied indexes", is_settled, LIMIT_S)
    try:
        for node in cluster.nodes:
            node.process.send_signal(signal.SIGSTOP)
        for node in cluster.nodes:
            node.process.send_signal(signal.SIGCONT)
            expect(node.stop() == 0, node.name, "did not stop cleanly", node.tail(60))
    finally:
        for node in cluster.living():
            node.process.send_signal(signal.SIGCONT)


def differences(one, other):
    """The (family, key) of each row that is not the same in two states."""
    return [
        (family, key)
        for family in sorted((one.keys() | other.keys()) - {LOCAL_FAMILY})
        for key in sorted(one.get(family, {}).keys() | other.get(family, {}).keys())
        if one.get(family, {}).get(key) != other.get(family, {}).get(key)
    ]


def applied_index(state):
    return state[LOCAL_FAMILY][b"applied"]


def expect_equal_replicas(cluster):
    """Stops the cluster, and returns the state that all its nodes have."""
    for attempt in range(ATTEMPTS):
        if attempt:  # a periodic entry was committed just before the nodes were frozen
            for node in cluster.nodes:
                node.spawn()
            for node in cluster.nodes:
                node.wait_clients()
            cluster.wait_well()
        stop_at_one_index(cluster)
        first, *others = [read_state(node) for node in cluster.nodes]
        if all(applied_index(other) == applied_index(first) for other in others):
            for node, other in zip(cluster.nodes[1:], others, strict=True):
                found = differences(first, other)
                expect(not found, node.name, "differs in", len(found), "rows:", found[:10])
            return first
    raise AssertionError(f"the nodes stopped at different log indexes {ATTEMPTS} times")
