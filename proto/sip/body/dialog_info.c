/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/dialog_info.h"

#include <strings.h>

#include "base/util/err.h"
#include "base/util/fnv.h"
#include "base/util/hex.h"
#include "proto/xml/xml_builder.h"

/* By enum presence_dialog_state and enum presence_dialog_direction. */
static const char *const dialog_info_states[] = {"terminated", "trying",    "proceeding",
                                                 "early",      "confirmed", NULL};
static const char *const dialog_info_directions[] = {"", "initiator", "recipient", NULL};

/* ---- Reading ---------------------------------------------------------------------------- */

/* The index of the word, or -1. */
static int dialog_info_lookup(const char *const *words, struct span text)
{
    for (int i = 0; text.size > 0 && words[i]; i++)
        if (strlen(words[i]) == text.size && strncasecmp(words[i], text.ptr, text.size) == 0)
            return i;
    return -1;
}

static const struct xml_node *dialog_info_child(const struct xml_node *parent, const char *name)
{
    return parent ? xml_node_child(parent, name, DIALOG_INFO_NS) : NULL;
}

static struct span dialog_info_attr(const struct xml_node *element, const char *name)
{
    return element ? xml_node_attr(element, name) : SPAN_NONE;
}

/* Returns NULL, or what is wrong. */
static const char *dialog_info_read_dialog(const struct xml_node *element, struct span line,
                                           struct presence_dialog *ret_dialog)
{
    const struct xml_node *local = dialog_info_child(element, "local");
    const struct xml_node *remote = dialog_info_child(element, "remote");
    const int state = dialog_info_lookup(dialog_info_states,
                                         body_xml_text(dialog_info_child(element, "state")));
    const int direction =
        dialog_info_lookup(dialog_info_directions, xml_node_attr(element, "direction"));

    if (xml_node_attr(element, "id").size == 0)
        return "a dialog has no id";
    if (state < 0)
        return "a dialog has no valid state";
    *ret_dialog = (struct presence_dialog){
        .id = xml_node_attr(element, "id"),
        .line = line,
        .call_id = xml_node_attr(element, "call-id"),
        .local_tag = xml_node_attr(element, "local-tag"),
        .remote_tag = xml_node_attr(element, "remote-tag"),
        .local_identity = body_xml_text(dialog_info_child(local, "identity")),
        .local_target = dialog_info_attr(dialog_info_child(local, "target"), "uri"),
        .remote_identity = body_xml_text(dialog_info_child(remote, "identity")),
        .remote_display = dialog_info_attr(dialog_info_child(remote, "identity"), "display"),
        .remote_target = dialog_info_attr(dialog_info_child(remote, "target"), "uri"),
        .state = (enum presence_dialog_state)state,
        .direction = (enum presence_dialog_direction)MAX(direction, 0)};
    return NULL;
}

int dialog_info_read_root(const struct xml_node *root, struct span line, struct arena *arena,
                          struct dialog_info *ret_info)
{
    const struct span entity = xml_node_attr(root, "entity");

    *ret_info =
        (struct dialog_info){.entity = span_is_none(entity) ? SPAN("") : entity,
                             .is_partial = span_is(xml_node_attr(root, "state"), "partial"),
                             .dialogs = arena_zeroed(arena, xml_node_child_count(root) *
                                                                sizeof(*ret_info->dialogs))};
    for (const struct xml_node *element = dialog_info_child(root, "dialog"); element;
         element = xml_node_next(element, "dialog", DIALOG_INFO_NS)) {
        ret_info->error =
            dialog_info_read_dialog(element, line, &ret_info->dialogs[ret_info->count]);
        if (ret_info->error)
            return ERR_PROTOCOL;
        ret_info->count++;
    }
    return 0;
}

int dialog_info_parse(struct xml_document_parser *parser, struct span body, struct span line,
                      struct arena *arena, struct dialog_info *ret_info)
{
    struct xml_node *root = NULL;

    *ret_info = (struct dialog_info){.entity = SPAN("")};
    const int rc = body_xml_root(parser, body, "dialog-info", DIALOG_INFO_NS, arena, &root,
                                 &ret_info->error);
    return rc < 0 ? rc : dialog_info_read_root(root, line, arena, ret_info);
}

/* ---- Writing ---------------------------------------------------------------------------- */

/* FNV-1a, with a separator after the bytes. */
static uint64_t dialog_info_hash(uint64_t hash, struct span bytes)
{
    return fnv_64_add(fnv_64_add(hash, bytes), SPAN("\0"));
}

static bool dialog_info_is_shown(const struct dialog_info_view *view,
                                 const struct presence_dialog *d)
{
    return !view->line.size || !d->line.size || span_equal(view->line, d->line);
}

static struct span dialog_info_optional(struct span text)
{
    return text.size ? text : SPAN_NONE;
}

static void dialog_info_render_party(struct xml_builder *b, const char *name,
                                     struct span identity, struct span display,
                                     struct span target)
{
    if (!identity.size && !target.size)
        return;
    xml_builder_open(b, name);
    if (identity.size) {
        xml_builder_open(b, "identity");
        xml_builder_attr(b, "display", dialog_info_optional(display));
        xml_builder_text(b, identity);
        xml_builder_close(b);
    }
    if (target.size) {
        xml_builder_open(b, "target");
        xml_builder_attr(b, "uri", target);
        xml_builder_close(b);
    }
    xml_builder_close(b);
}

static void dialog_info_render_dialog(struct xml_builder *b, const struct presence_dialog *d,
                                      bool has_details)
{
    const uint64_t hash = dialog_info_hash(FNV_64_START, d->id);
    char digits[2 * sizeof(hash) + 1];

    xml_builder_open(b, "dialog");
    xml_builder_attr(b, "id",
                     has_details ? d->id : hex_write(span_of(&hash, sizeof(hash)), digits));
    if (has_details) {
        xml_builder_attr(b, "call-id", dialog_info_optional(d->call_id));
        xml_builder_attr(b, "local-tag", dialog_info_optional(d->local_tag));
        xml_builder_attr(b, "remote-tag", dialog_info_optional(d->remote_tag));
    }
    xml_builder_attr(b, "direction",
                     dialog_info_optional(span_text(dialog_info_directions[d->direction])));
    xml_builder_leaf(b, "state", dialog_info_states[d->state]);
    if (has_details) {
        dialog_info_render_party(b, "local", d->local_identity, SPAN_NONE, d->local_target);
        dialog_info_render_party(b, "remote", d->remote_identity, d->remote_display,
                                 d->remote_target);
    }
    xml_builder_close(b);
}

void dialog_info_render_element(struct strbuf *out, struct span entity, uint32_t version,
                                const struct dialog_info_view *view)
{
    struct xml_builder b = {.out = *out};

    xml_builder_open(&b, "dialog-info");
    xml_builder_attr(&b, "xmlns", SPAN(DIALOG_INFO_NS));
    xml_builder_attr_number(&b, "version", version);
    xml_builder_attr(&b, "state", SPAN("full"));
    xml_builder_attr(&b, "entity", entity);
    for (size_t i = 0; i < view->count; i++)
        if (dialog_info_is_shown(view, &view->dialogs[i]))
            dialog_info_render_dialog(&b, &view->dialogs[i], view->has_details);
    (void)xml_builder_finish(&b);
    *out = b.out;
}

void dialog_info_render(struct strbuf *out, struct span entity, uint32_t version,
                        const struct dialog_info_view *view)
{
    struct xml_builder b = {.out = *out};

    xml_builder_declaration(&b);
    *out = b.out;
    dialog_info_render_element(out, entity, version, view);
}

uint64_t dialog_info_tag(const struct dialog_info_view *view)
{
    uint64_t hash = FNV_64_START;

    for (size_t i = 0; i < view->count; i++) {
        const struct presence_dialog *d = &view->dialogs[i];
        const uint8_t numbers[] = {(uint8_t)d->state, (uint8_t)d->direction, view->has_details};
        if (!dialog_info_is_shown(view, d))
            continue;
        hash = dialog_info_hash(hash, span_of(numbers, sizeof(numbers)));
        for (size_t k = 0; k < (view->has_details ? PRESENCE_DIALOG_TEXTS : 1); k++)
            hash = dialog_info_hash(hash, d->texts[k]);
    }
    return hash ? hash : 1;
}
