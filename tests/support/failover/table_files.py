# SPDX-License-Identifier: Apache-2.0
"""Gives the database of a stopped node many small table files, through RocksDB's C interface."""
import ctypes
import ctypes.util
from ctypes import POINTER, byref, c_char_p, c_size_t, c_void_p

from cases import expect


class RocksDB:
    """rocksdb.NAME(...) calls rocksdb_NAME; with checked=True its last argument is the error."""

    def __init__(self):
        self.library = ctypes.CDLL(ctypes.util.find_library("rocksdb"))

    def __getattr__(self, name):
        function = getattr(self.library, f"rocksdb_{name}")
        function.restype = c_void_p

        def call(*arguments, checked=False):
            error = c_char_p()
            result = function(*arguments, *[byref(error)] * checked)
            expect(not error.value, name, error.value)
            return c_void_p(result)
        return call


def add_table_files(folder, count):
    """Each file has one row, in the default column family, under a key that nothing reads. Their
    ranges do not overlap, so no compaction merges them."""
    rocksdb, path, family_count = RocksDB(), bytes(folder), c_size_t()
    options, environment = rocksdb.options_create(), rocksdb.envoptions_create()
    rocksdb.options_set_max_open_files(options, 256)
    files = [bytes(folder.parent / f"{number}.sst") for number in range(count)]
    for number, file in enumerate(files):
        key = b"\xff%09d" % number
        writer = rocksdb.sstfilewriter_create(environment, options)
        rocksdb.sstfilewriter_open(writer, file, checked=True)
        rocksdb.sstfilewriter_put(writer, key, c_size_t(len(key)), b"", c_size_t(0), checked=True)
        rocksdb.sstfilewriter_finish(writer, checked=True)
        rocksdb.sstfilewriter_destroy(writer)
    names = rocksdb.list_column_families(options, path, byref(family_count), checked=True)
    families = (c_void_p * family_count.value)()
    db = rocksdb.open_column_families(options, path, family_count.value,
                                      ctypes.cast(names, POINTER(c_char_p)),
                                      (c_void_p * len(families))(*[options] * len(families)),
                                      families, checked=True)
    ingesting = rocksdb.ingestexternalfileoptions_create()
    rocksdb.ingestexternalfileoptions_set_move_files(ingesting, 1)
    rocksdb.ingest_external_file(db, (c_char_p * count)(*files), c_size_t(count), ingesting,
                                 checked=True)
    for family in families:
        rocksdb.column_family_handle_destroy(c_void_p(family))
    rocksdb.close(db)
