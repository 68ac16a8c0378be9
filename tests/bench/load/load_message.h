/* SPDX-License-Identifier: Apache-2.0 */
/* Message: the numbered chat messages of a run, written and read back. The body begins with
 * `<run>.<flow>.<number>.<due>.` and is filled up to its size: run, which other runs do not
 * share, in 8 hex digits; the rest decimal; due in us of CLOCK_MONOTONIC. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct load_message {
    uint32_t flow, number;
    uint64_t due_us;
};

/* What all messages of a run have in common. */
struct load_message_form {
    uint32_t run;
    struct strbuf filling; /* as long as a body */
    const char *hint;      /* behind the body: a XEP-0334 child, or "" */
};

/* hint: load_options_hint. */
void load_message_form_init(struct load_message_form *form, uint32_t run, uint32_t body_size,
                            uint32_t hint);
void load_message_form_done(struct load_message_form *form);

/* Appends the stanza. to: an address without anything that XML would escape. */
void load_message_add(const struct load_message_form *form, struct strbuf *out, const char *to,
                      struct load_message message);

/* Reads the body of a message of this run: 0; 1: of another run, or not numbered at all. */
int load_message_parse(const struct load_message_form *form, struct span body,
                       struct load_message *ret_message);
