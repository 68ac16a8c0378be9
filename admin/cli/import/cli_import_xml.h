/* SPDX-License-Identifier: Apache-2.0 */
/* Imports XEP-0227 files. The root of each is a server, a host or an included user.
 *
 * A first pass checks all files, so a malformed or truncated one changes nothing. A file that
 * another one includes (XInclude) is read only there. */
#pragma once

#include "admin/cli/import/cli_import_report.h"

void cli_import_xml_run(struct cli_import_report *report, char *const *files, size_t count);
