/* SPDX-License-Identifier: Apache-2.0 */
/* The stored form of an uploaded file's label (file_store.h). Pure; threads: any. */
#pragma once

#include "cluster/transfer/file_store.h"

/* The label as it is stored. out must be empty. ERR_CORRUPT: the label is damaged. */
void file_label_write(const struct file_store_label *label, struct strbuf *out);
int file_label_read(struct span bytes, struct file_store_label *ret_label);

/* Appends a checksum, big endian. */
void file_label_add_crc(struct strbuf *out, uint32_t crc);
