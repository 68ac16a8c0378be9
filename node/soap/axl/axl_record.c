/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_record.h"

#include <inttypes.h>
#include <sqlite3.h>

#include "base/util/decimal.h"
#include "node/soap/axl/axl_schema.h"

enum { AXL_CRITERION_MAX = 256, AXL_CRITERIA_MAX = 16, AXL_RETURNED_TAGS_MAX = 512 };

struct xml_node *axl_record_new(struct arena *arena, const char *name, const char *uuid)
{
    struct xml_node *record = xml_node_new(arena, name, NULL);
    if (uuid && uuid[0])
        xml_node_set(arena, record, "uuid", span_text(axl_call_uuid(arena, uuid)));
    return record;
}

struct xml_node *axl_record_add(struct arena *arena, struct xml_node *parent, const char *tag,
                                const char *text)
{
    struct xml_node *child = xml_node_add_new(arena, parent, tag, NULL);
    if (text && text[0])
        xml_node_add_text(arena, child, span_text(text));
    return child;
}

void axl_record_add_reference(struct arena *arena, struct xml_node *parent, const char *tag,
                              const char *name, const char *uuid)
{
    struct xml_node *child = axl_record_add(arena, parent, tag, name);
    if (uuid && uuid[0])
        xml_node_set(arena, child, "uuid", span_text(axl_call_uuid(arena, uuid)));
}

static void axl_record_write_default(struct xml_builder *out, struct span parent,
                                     const struct xml_node *tag)
{
    const struct xml_node *child = xml_node_child(tag, NULL, NULL);
    xml_builder_open(out, tag->name.ptr);
    if (!child) {
        const char *text = axl_schema_default(parent, tag->name);
        if (text[0])
            xml_builder_text(out, span_text(text));
    }
    if (child && !axl_schema_is_list(tag->name))
        for (; child; child = xml_node_next(child, NULL, NULL))
            axl_record_write_default(out, tag->name, child);
    xml_builder_close(out);
}

/* Writes the requested tags from *next up to `until` (NULL: all) that the node does not have. A
 * client that checks the order of a reply also sends its request in the order of the schema. */
static void axl_record_write_missing(struct xml_builder *out, const struct xml_node *node,
                                     const struct xml_node **next, const struct xml_node *until)
{
    const struct xml_node *ahead = *next;
    while (ahead && ahead != until)
        ahead = xml_node_next(ahead, NULL, NULL);
    for (; ahead == until && *next != until; *next = xml_node_next(*next, NULL, NULL))
        if (!xml_node_child(node, (*next)->name.ptr, NULL))
            axl_record_write_default(out, node->name, *next);
}

/* wanted: the element of returnedTags that corresponds to node; NULL or empty: all of its
 * tags. */
static void axl_record_write(struct xml_builder *out, const struct xml_node *node,
                             const struct xml_node *wanted)
{
    const struct xml_node *next = wanted ? xml_node_child(wanted, NULL, NULL) : NULL;
    const bool wants_all = !next;
    if (next && axl_schema_is_list(node->name))
        next = NULL;
    xml_builder_open(out, node->name.ptr);
    xml_builder_attr(out, "uuid", xml_node_attr(node, "uuid"));
    for (const struct xml_node *child = node->first_child; child; child = child->next) {
        if (child->kind == XML_NODE_TEXT) {
            xml_builder_text(out, child->text);
            continue;
        }
        const struct xml_node *tag =
            wants_all ? NULL : xml_node_child(wanted, child->name.ptr, NULL);
        if (tag)
            axl_record_write_missing(out, node, &next, tag);
        if (wants_all || tag)
            axl_record_write(out, child, tag);
    }
    axl_record_write_missing(out, node, &next, NULL);
    xml_builder_close(out);
}

static const struct xml_node *axl_returned_tags(const struct axl_call *call)
{
    return xml_node_child(call->arguments, "returnedTags", NULL);
}

bool axl_record_is_requested(const struct axl_call *call, const char *tag)
{
    const struct xml_node *tags = axl_returned_tags(call);
    return tags && xml_node_child(tags, tag, NULL);
}

static size_t axl_count_tags(const struct xml_node *parent)
{
    size_t count = 0;
    for (const struct xml_node *tag = xml_node_child(parent, NULL, NULL); tag;
         tag = xml_node_next(tag, NULL, NULL))
        count += 1 + axl_count_tags(tag);
    return count;
}

static bool axl_check_returned_tags(struct axl_call *call)
{
    const struct xml_node *tags = axl_returned_tags(call);
    return !tags || axl_count_tags(tags) <= AXL_RETURNED_TAGS_MAX ||
           axl_call_fail(call, AXL_INVALID_VALUE, "returnedTags may hold at most %d tags",
                         AXL_RETURNED_TAGS_MAX);
}

void axl_record_finish(struct axl_call *call, const struct xml_node *record)
{
    if (!axl_check_returned_tags(call))
        return;
    axl_call_begin(call);
    axl_record_write(&call->out, record, axl_returned_tags(call));
    axl_call_finish(call);
}

/* ---- Lists ------------------------------------------------------------------------------ */

static const struct xml_node *axl_first_criterion(const struct axl_call *call)
{
    const struct xml_node *criteria = xml_node_child(call->arguments, "searchCriteria", NULL);
    return criteria ? xml_node_child(criteria, NULL, NULL) : NULL;
}

static bool axl_read_count(struct axl_call *call, const char *name, uint64_t *count)
{
    const char *text = axl_call_child_text(call->arguments, name);
    return !text[0] || decimal_u64(span_text(text), count) == 0 ||
           axl_call_fail(call, AXL_INVALID_VALUE, "%s must be a non-negative integer", name);
}

static bool axl_check_list_request(struct axl_call *call)
{
    size_t count = 0;
    for (const struct xml_node *c = axl_first_criterion(call); c;
         c = xml_node_next(c, NULL, NULL))
        if (++count > AXL_CRITERIA_MAX || strlen(axl_call_text(c)) > AXL_CRITERION_MAX)
            return axl_call_fail(call, AXL_INVALID_VALUE,
                                 "searchCriteria may hold at most %d values of %d bytes",
                                 AXL_CRITERIA_MAX, AXL_CRITERION_MAX);
    return axl_check_returned_tags(call);
}

struct axl_list *axl_record_list_begin(struct axl_call *call)
{
    struct axl_list *list = arena_zeroed(call->arena, sizeof(*list));
    *list = (struct axl_list){.call = call, .first = UINT64_MAX};
    if (!axl_check_list_request(call) || !axl_read_count(call, "skip", &list->skip) ||
        !axl_read_count(call, "first", &list->first))
        return NULL;
    axl_call_begin(call);
    return list;
}

/* Criteria are SQL LIKE patterns. An empty one matches everything. */
static bool axl_record_matches(const struct axl_call *call, const struct xml_node *record)
{
    for (const struct xml_node *c = axl_first_criterion(call); c;
         c = xml_node_next(c, NULL, NULL)) {
        const char *pattern = axl_call_text(c);
        const struct xml_node *tag = xml_node_child(record, c->name.ptr, NULL);
        const char *text = tag ? axl_call_text(tag) : axl_schema_default(record->name, c->name);
        const bool is_e164 = strncmp(text, "\\+", 2) == 0; /* its backslash is optional */
        if (pattern[0] && sqlite3_strlike(pattern, text, '\\') != 0 &&
            (!is_e164 || sqlite3_strlike(pattern, text + 1, '\\') != 0))
            return false;
    }
    return true;
}

bool axl_record_list_add(struct axl_list *list, const struct xml_node *record)
{
    struct axl_call *call = list->call;
    if (list->matched == list->first)
        return false;
    if (!axl_record_matches(call, record))
        return true;
    if (list->skip > 0) {
        list->skip--;
        return true;
    }
    if (call->out.out.size <= AXL_RECORD_REPLY_MAX) {
        axl_record_write(&call->out, record, axl_returned_tags(call));
        list->written++;
    }
    return ++list->matched < list->first;
}

void axl_record_list_finish(struct axl_list *list)
{
    if (list->call->out.out.size > AXL_RECORD_REPLY_MAX)
        axl_record_fail_too_large(list->call, list->matched, list->written);
    else
        axl_call_finish(list->call);
}

void axl_record_fail_too_large(struct axl_call *call, uint64_t matched, uint64_t fitting)
{
    /* Later rows may be longer than those that fitted. */
    const uint64_t suggested = fitting - fitting / 10;
    (void)axl_call_fail(call, AXL_FAILED,
                        "Query request too large. Total rows matched: %" PRIu64
                        " rows. Suggestive Row Fetch: less than %" PRIu64 " rows",
                        matched, suggested);
}
