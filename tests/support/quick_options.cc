/* SPDX-License-Identifier: Apache-2.0 */
/* Part of quickdisk.c. RocksDB writes a file of its options whenever a database opens, and then
 * parses that file to check it. The check takes half the time of a test of the store, so this
 * definition overrides the library's. With another signature there, it has no effect. */
#include <rocksdb/status.h>

#include <string>
#include <vector>

namespace rocksdb
{
struct ColumnFamilyOptions;
struct ConfigOptions;
struct DBOptions;
class FileSystem;

namespace RocksDBOptionsParser /* a class in the library, which gives the same symbol */
{
Status VerifyRocksDBOptionsFromFile(const ConfigOptions &, const DBOptions &,
                                    const std::vector<std::string> &,
                                    const std::vector<ColumnFamilyOptions> &,
                                    const std::string &, FileSystem *)
{
    return Status::OK();
}
} /* namespace RocksDBOptionsParser */
} /* namespace rocksdb */
