/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/cli_verbs.h"

const struct cli_verb_table cli_bulk_verbs = {0};
