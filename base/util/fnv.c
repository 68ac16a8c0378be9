/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/fnv.h"

uint64_t fnv_64_add(uint64_t hash, struct span bytes)
{
    for (size_t i = 0; i < bytes.size; i++)
        hash = (hash ^ (uint8_t)bytes.ptr[i]) * UINT64_C(0x100000001b3);
    return hash;
}

uint32_t fnv_32_add(uint32_t hash, struct span bytes)
{
    for (size_t i = 0; i < bytes.size; i++)
        hash = (hash ^ (uint8_t)bytes.ptr[i]) * UINT32_C(0x01000193);
    return hash;
}
