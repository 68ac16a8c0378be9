/* SPDX-License-Identifier: Apache-2.0 */
/* Cryptographic randomness from the kernel. Threads: any. */
#pragma once

#include <stddef.h>

/* Fills size bytes. Aborts if the kernel cannot provide them. */
void entropy_fill(void *bytes, size_t size);
