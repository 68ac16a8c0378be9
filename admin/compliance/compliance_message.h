/* SPDX-License-Identifier: Apache-2.0 */
/* A row of the compliance record or of the archives, as auditors see it. The envelope is cheap,
 * and is enough to reject most rows; the content needs the XML parser. Pure; a message borrows
 * from its row and from the arena. */
#pragma once

#include "admin/compliance/compliance_query.h"
#include "presenced/store/v1/store.pb-c.h"

struct compliance_message {
    recorded_message m;
    struct span payload;
    const Store__ComplianceRow *record; /* one of these two is NULL */
    const Store__MessageRow *archived;
};

/* These two fill in the envelope. */
void compliance_message_of_record(uint64_t position, const Store__ComplianceRow *row,
                                  struct arena *arena, struct compliance_message *ret_message);
void compliance_message_of_archive(uint64_t position, const Store__MessageRow *row,
                                   struct arena *arena, struct compliance_message *ret_message);

/* Whether its text, or the name of a transferred file, has the words. */
bool compliance_message_has_words(const struct compliance_message *c,
                                  const struct word_match *words);

void compliance_message_add_content(struct compliance_message *c, struct arena *arena);
