/* SPDX-License-Identifier: Apache-2.0 */
/* Bytes as hexadecimal digits, in lower case. */
#pragma once

#include "base/util/span.h"

/* Writes two digits per byte, without a NUL. Returns their span. */
struct span hex_write(struct span bytes, char *ret_digits);
