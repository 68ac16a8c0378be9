/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a cluster's document of the file that config_file.h reads. Pure. */
#pragma once

#include "proto/config/config_file.h"

/* Appends the document, beginning with "---". The domain is the only connection field
 * written. */
void config_writer_cluster(const struct config_file_cluster *cluster, struct strbuf *out);
