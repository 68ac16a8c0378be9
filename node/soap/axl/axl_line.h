/* SPDX-License-Identifier: Apache-2.0 */
/* Lines in AXL. A line is identified by its pattern and partition, not by its name. A pattern
 * is the line's number, with "\+" for a leading "+".
 *
 * Threads: the services loop; the write functions any. */
#pragma once

#include "node/soap/axl/axl_entity.h"

#define AXL_LINE_APPEARANCES "lineAppearanceAssociationForPresences"

/* For the entity Line. A line that AXL adds is named NUMBER, or NUMBER@PARTITION. */
const char *axl_line_target(struct axl_call *call);
bool axl_line_complete(struct axl_input *in);
void axl_line_write_pattern(const struct axl_output *out, const struct axl_tag *tag);
bool axl_line_read_key(struct axl_input *in, const struct axl_tag *tag,
                       const struct xml_node *element);

/* For the entity User: the lines that show in the user's presence. Reading checks the request.
 * The lines are changed one by one after the user is saved; that ends the call. */
void axl_line_write_appearances(const struct axl_output *out, const struct axl_tag *tag);
bool axl_line_read_appearances(struct axl_input *in, const struct axl_tag *tag,
                               const struct xml_node *element);
void axl_line_save_appearances(struct axl_call *call, const void *user);

extern const struct axl_operation axl_line_operations[];
