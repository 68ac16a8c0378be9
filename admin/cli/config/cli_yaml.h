/* SPDX-License-Identifier: Apache-2.0 */
/* Converts the YAML that config_writer has made to JSON, which `config apply` also reads. */
#pragma once

#include <jansson.h>

#include "base/util/span.h"

/* NULL if the text is no YAML. */
json_t *cli_yaml_to_json(struct span text);
