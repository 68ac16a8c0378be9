/* SPDX-License-Identifier: Apache-2.0 */
/* A PNG, JPEG or SVG image as a data URL in Base64 (RFC 2397). Pure. */
#pragma once

#include "base/util/strbuf.h"

/* Appends the URL. Returns false if the bytes do not begin like such an image. */
bool data_image_write(struct span bytes, struct strbuf *out);

/* Decodes a URL that data_image_write() could have written into the empty buffer. Returns its
 * media type (static), or NULL for any other text. */
const char *data_image_read(struct span url, struct strbuf *out);
