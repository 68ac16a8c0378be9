/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_output.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"
#include "node/im/core/packet.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_source.h"

static void *import_grown(struct arena *arena, void *former, size_t count, size_t *capacity)
{
    if (count < *capacity)
        return former;
    *capacity = *capacity ? 2 * *capacity : 16;
    void *list = arena_zeroed(arena, *capacity * sizeof(void *));
    if (count)
        memcpy(list, former, count * sizeof(void *));
    return list;
}

Store__Command *import_output_add(struct xep0227_import *in, Store__Command__BodyCase what)
{
    Store__Command *command = RPC_MESSAGE_NEW(in->arena, store__command);
    command->body_case = what;
    if (in->digest)
        read_source_attach(command, STEAL(in->digest), in->arena);
    in->commands = (Store__Command **)import_grown(in->arena, (void *)in->commands, in->count,
                                                   &in->capacity);
    in->commands[in->count++] = command;
    return command;
}

void import_output_refuse(struct xep0227_import *in, const struct xml_node *what,
                          const char *why)
{
    static const char *const names[] = {"jid", "node", "from", "id"};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(&text, "<%.*s", SPAN_ARG(utf8_cut(what->name, 128)));
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const struct span value = xml_node_attr(what, names[i]);
        if (value.size > 0)
            strbuf_printf(&text, " %s='%.*s'", names[i], SPAN_ARG(utf8_cut(value, 128)));
    }
    strbuf_printf(&text, "/>: %s", why);
    in->refused = (const char **)import_grown(in->arena, (void *)in->refused, in->refused_count,
                                              &in->refused_capacity);
    in->refused[in->refused_count++] = arena_text(in->arena, strbuf_span(&text));
}

void import_output_warn(struct xep0227_import *in, const char *format, ...)
{
    char *text = NULL;
    va_list args;
    va_start(args, format);
    if (vasprintf(&text, format, args) < 0)
        abort(); /* out of memory */
    va_end(args);
    void **slot = import_output_slot(in, "warning", span_text(text));
    if (!*slot) {
        *slot = in;
        in->warnings = (const char **)import_grown(in->arena, (void *)in->warnings,
                                                   in->warning_count, &in->warning_capacity);
        in->warnings[in->warning_count++] = arena_text(in->arena, span_text(text));
    }
    free(text);
}

void **import_output_slot(struct xep0227_import *in, const char *kind, struct span name)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_add_text(&key, in->user);
    strbuf_add_byte(&key, ' ');
    strbuf_add_text(&key, kind);
    strbuf_add_byte(&key, ' ');
    strbuf_add(&key, name);
    void **slot = (void **)hashmap_find(&in->seen, strbuf_span(&key));
    if (!slot) {
        slot = (void **)arena_zeroed(in->arena, sizeof(*slot));
        (void)hashmap_set(&in->seen, strbuf_span(&key), (void *)slot);
    }
    return slot;
}

char *import_output_text(const struct xep0227_import *in, struct span text)
{
    return packet_borrowed(text.size ? arena_copy(in->arena, text) : SPAN_NONE);
}

char *import_output_user(const struct xep0227_import *in)
{
    return UNCONST(in->user);
}

char *import_output_address(const struct xep0227_import *in, struct span text)
{
    struct address address;
    return address_parse_in(text, in->arena, &address) < 0
               ? NULL
               : import_output_text(in, address_full(&address));
}
