# SPDX-License-Identifier: Apache-2.0
# The programs run with the system's C++ library, which RocksDB loads too. The compiler's own may be
# newer, so the linker gets the system's, and refuses what that one lacks.
find_file(SYSTEM_LIBSTDCXX libstdc++.so.6 PATHS /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE} /usr/lib64
          NO_DEFAULT_PATH REQUIRED)
list(TRANSFORM CMAKE_CXX_IMPLICIT_LINK_LIBRARIES REPLACE "^stdc\\+\\+$" ${SYSTEM_LIBSTDCXX})
