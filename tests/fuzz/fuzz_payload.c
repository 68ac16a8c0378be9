/* SPDX-License-Identifier: Apache-2.0 */
/* Any element as the payload of an IQ, through all that ask what it is: it belongs to one
 * protocol at most, and what was read of it is read again from what we write of it. */
#include <assert.h>

#include "base/util/err.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/rsm.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/adhoc.h"
#include "proto/xmpp/ext/entity_query.h"
#include "proto/xmpp/ext/extdisco.h"
#include "proto/xmpp/ext/register_stanza.h"
#include "proto/xmpp/ext/search_stanza.h"
#include "proto/xmpp/ext/upload_stanza.h"
#include "proto/xmpp/ext/vcard.h"
#include "proto/xmpp/ext/vcard4.h"
#include "proto/xmpp/im/archive_prefs.h"
#include "proto/xmpp/im/carbons.h"
#include "proto/xmpp/im/csi.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* The element as a reader sees it after we wrote it. */
static struct xml_node *rewritten(struct arena *arena, struct xml_node *n)
{
    struct strbuf out = {0};
    struct xml_node *parent = NULL;
    struct xml_reader_limits wide = xml_reader_limits_standard;
    wide.element_size = wide.tag_size = 1U << 20;
    xml_writer_node(&out, n, SPAN(XMPP_NS_CLIENT));
    const struct span bytes = arena_copy(arena, strbuf_span(&out));
    strbuf_done(&out);
    const int rc = xml_reader_fragment(bytes, SPAN(XMPP_NS_CLIENT), &wide, arena, &parent);
    assert(rc == 0);
    return xml_node_child(parent, NULL, NULL);
}

static void fuzz_one_protocol(struct arena *arena, const struct xml_node *n)
{
    struct span node;
    const enum disco_request request = disco_parse(n, &node);
    const int known = (carbons_parse(n) != CARBONS_NONE) + (csi_parse(n) != CSI_NONE) +
                      (request != DISCO_NONE) +
                      (entity_query_parse(n, false) != ENTITY_QUERY_NONE) +
                      (entity_query_parse(n, true) != ENTITY_QUERY_NONE);
    assert(known <= 1);
    if (request == DISCO_NONE)
        return;
    struct span again;
    struct xml_node *answer = request == DISCO_INFO ? disco_info(arena, &disco_server, node)
                                                    : disco_items(arena, node);
    const enum disco_request same = disco_parse(rewritten(arena, answer), &again);
    assert(same == request && span_equal(again, node));
    assert(span_is_none(again) == span_is_none(node));
}

static void fuzz_upload(const struct xml_node *n)
{
    struct upload_stanza request;
    const int rc = upload_stanza_parse(n, &request);
    assert(rc == ERR_PROTOCOL || (request.size > 0 && request.name.size > 0 &&
                                  request.type.size <= UPLOAD_STANZA_TYPE_MAX));
}

static void fuzz_error(struct arena *arena, const struct xml_node *n)
{
    const enum stanza_error_condition condition = stanza_error_parse(n);
    assert(condition < STANZA_ERROR_CONDITIONS);
    struct xml_node *error = stanza_error_node(arena, condition, "no");
    assert(stanza_error_parse(rewritten(arena, error)) == condition);
}

static void fuzz_carbon(struct arena *arena, const struct xml_node *n)
{
    struct xml_node *copy = carbons_wrap(arena, CARBONS_SENT, SPAN("a@example.com"),
                                         SPAN("a@example.com/r"), xml_node_copy(arena, n));
    struct xml_node *content = carbons_content(rewritten(arena, copy));
    assert((content != NULL) == xml_node_is(n, "message", XMPP_NS_CLIENT));
    assert(!content || xml_node_equal(content, n));
    assert(carbons_strip(copy) == 1 && !carbons_content(copy));
}

static void fuzz_list(const struct span *a, size_t a_count, const struct span *b,
                      size_t b_count)
{
    assert(a_count <= ARCHIVE_PREFS_ADDRESSES_MAX && a_count == b_count);
    for (size_t i = 0; i < a_count; i++)
        assert(span_equal(a[i], b[i]));
}

static void fuzz_prefs(struct arena *arena, const struct xml_node *n)
{
    struct archive_prefs prefs;
    struct archive_prefs again;
    enum stanza_error_condition condition = STANZA_ERROR_CONDITIONS;
    int rc = archive_prefs_parse(n, arena, &prefs, &condition);
    if (rc < 0) {
        assert(rc == ERR_PROTOCOL && condition < STANZA_ERROR_CONDITIONS);
        return;
    }
    rc = archive_prefs_parse(rewritten(arena, archive_prefs_node(arena, &prefs)), arena, &again,
                             &condition);
    assert(rc == 0 && again.default_mode == prefs.default_mode);
    fuzz_list(prefs.always, prefs.always_count, again.always, again.always_count);
    fuzz_list(prefs.never, prefs.never_count, again.never, again.never_count);
}

/* What was asked as the form that we would send, filled in. */
static struct xml_node *form_of(struct arena *arena, const struct register_stanza *asked)
{
    struct xml_node *form = register_stanza_form(arena, asked->username);
    xml_node_add_text(arena, xml_node_child(form, "password", XMPP_NS_REGISTER),
                      asked->password);
    return form;
}

static void fuzz_register(struct arena *arena, const struct xml_node *n)
{
    struct register_stanza asked;
    struct register_stanza again;
    register_stanza_parse(n, arena, &asked);
    const bool has_both = asked.username.size > 0 && asked.password.size > 0;
    assert(has_both == (asked.request == REGISTER_STANZA_PASSWORD));
    if (!has_both)
        return;
    register_stanza_parse(rewritten(arena, form_of(arena, &asked)), arena, &again);
    assert(again.request == REGISTER_STANZA_PASSWORD);
    assert(span_equal(again.username, asked.username));
    assert(span_equal(again.password, asked.password));
}

/* A service of which all is wanted that was asked for. */
static void fuzz_services(struct arena *arena, const struct xml_node *n)
{
    struct turn_server wanted, again;
    struct xml_node *answer = xml_node_new(arena, "credentials", XMPP_NS_EXTDISCO);
    if (extdisco_parse(n, &wanted) != EXTDISCO_CREDENTIALS)
        return;
    extdisco_add(arena, answer, &wanted, NULL);
    const enum extdisco_request request = extdisco_parse(rewritten(arena, answer), &again);
    assert(request == EXTDISCO_CREDENTIALS && extdisco_is_wanted(&again, &wanted));
}

/* What is refused says why; what goes on has a step of its own. */
static void fuzz_adhoc(struct arena *arena, const struct xml_node *n)
{
    struct adhoc adhoc;
    struct adhoc again;
    adhoc_parse(n, &adhoc);
    assert((adhoc.step == ADHOC_REFUSE) == (adhoc.fault != NULL));
    assert(adhoc.session_id.size <= ADHOC_SESSION_MAX || adhoc.fault);
    struct xml_node *answer = adhoc_answer(arena, &adhoc, adhoc.session_id, "executing");
    adhoc_parse(rewritten(arena, answer), &again);
    assert(span_equal(again.node, adhoc.node));
    (void)rewritten(arena, adhoc_error(arena, &adhoc));
}

/* A person who is found by some words is found by the same words again. */
static void fuzz_word(struct arena *arena, struct span word)
{
    struct search_words again = {.count = 0};
    assert(word.size > 0 && word.size <= SEARCH_WORDS_SIZE_MAX);
    search_words_add(&again, word, arena);
    assert(again.count <= SEARCH_WORDS_MAX);
}

static void fuzz_person(struct arena *arena, const struct xml_node *n)
{
    struct vcard vcard;
    struct search_stanza search;
    vcard_read(n, arena, &vcard);
    assert(vcard.words.count <= SEARCH_WORDS_MAX && vcard.name.size <= VCARD_FIELD_MAX);
    for (size_t i = 0; i < vcard.words.count; i++)
        fuzz_word(arena, vcard.words.words[i]);
    if (search_stanza_parse(n, arena, &search))
        assert(search.user.size > 0 || search.words.count > 0);

    const struct xml_node *supplied = vcard_of_entry(
        arena, &(struct vcard_entry){
                   .name = SPAN("A B"), .given = SPAN("A"), .work_number = SPAN("1")});
    struct xml_node *merged = xml_node_copy(arena, n);
    vcard_remove_supplied(merged, supplied);
    vcard_add_supplied(arena, merged, supplied);
    assert(xml_node_child(vcard4_of_legacy(arena, merged), "fn", VCARD4_NS));
}

/* A page that begins and ends with the item asked for. */
static const struct xml_node *page_of(struct arena *arena, const struct rsm *rsm)
{
    const struct rsm_page page = {.first = rsm->after,
                                  .last = rsm->after,
                                  .has_index = rsm->has_index,
                                  .index = rsm->index,
                                  .has_count = true,
                                  .count = rsm->max};
    struct xml_node *parent = xml_node_new(arena, "query", XMPP_NS_MAM);
    rsm_add_page(arena, parent, &page);
    return xml_node_child(rewritten(arena, parent), "set", XMPP_NS_RSM);
}

static void fuzz_page(struct arena *arena, const struct xml_node *n)
{
    struct rsm rsm;
    if (rsm_parse(n, arena, &rsm) < 0)
        return;
    const bool has_parts = rsm.has_max || rsm.has_index || rsm.after.ptr || rsm.before.ptr;
    assert(rsm.is_present || !has_parts);
    const struct xml_node *set = page_of(arena, &rsm);
    const struct xml_node *first = xml_node_child(set, "first", XMPP_NS_RSM);
    assert((first == NULL) == span_is_none(rsm.after));
    assert(!first || span_equal(xml_node_text(first, arena), rsm.after));
    assert(xml_node_child(set, "count", XMPP_NS_RSM));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0};
    struct xml_node *parent = NULL;
    if (size <= 8192 &&
        xml_reader_fragment(span_of(bytes, size), SPAN(XMPP_NS_CLIENT),
                            &xml_reader_limits_standard, &arena, &parent) == 0) {
        const struct xml_node *n = xml_node_child(parent, NULL, NULL);
        for (; n; n = xml_node_next(n, NULL, NULL)) {
            fuzz_one_protocol(&arena, n);
            fuzz_upload(n);
            fuzz_error(&arena, n);
            fuzz_carbon(&arena, n);
            fuzz_prefs(&arena, n);
            fuzz_register(&arena, n);
            fuzz_page(&arena, n);
            fuzz_services(&arena, n);
            fuzz_adhoc(&arena, n);
            fuzz_person(&arena, n);
        }
    }
    arena_done(&arena);
    return 0;
}
