/* SPDX-License-Identifier: Apache-2.0 */
/* Rich presence (RFC 4480) that passes from a SIP client to SIP watchers: the elements of a
 * PIDF document that presence_state has no field for.
 *
 * They are kept as XML in the `rich` field of the state and its tuples, in sections that each
 * end with a NUL. The XML expects PIDF as the default namespace, and the prefixes dm and rpid.
 * Nodes exchange it: only append sections. Pure. */
#pragma once

#include "proto/presence/presence_state.h"
#include "proto/xml/xml_node.h"

enum pidf_rich_section {
    PIDF_RICH_STATUS,   /* a tuple's status extensions; a person's activities and user input */
    PIDF_RICH_ELEMENTS, /* other extensions */
    PIDF_RICH_NOTES,    /* after the first */
    PIDF_RICH_ROOT,     /* of the first open tuple: devices and extensions of the document */
    PIDF_RICH_BITS,     /* of a person: its activities, as a decimal number */
    PIDF_RICH_SECTIONS,
};

/* Sets the `rich` fields, in the arena. tuples: those of the state, in document order.
 * activities: the person's own. Above PRESENCE_STATE_RICH_MAX bytes in all, none is set. */
void pidf_rich_read(const struct xml_node *root, uint32_t activities, struct arena *arena,
                    struct presence_state *state, struct presence_state_tuple *tuples);

struct span pidf_rich_section(struct span rich, enum pidf_rich_section section);
