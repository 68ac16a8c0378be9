/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/caps.h"

#include <openssl/evp.h>
#include <stdlib.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

enum {
    CAPS_PARTS_MAX = 1024,     /* maximum identities, features, fields or values */
    CAPS_INTERESTS_MAX = 8192, /* total bytes of the +notify node names */
};

#define CAPS_ID_PREFIX "caps/"

bool caps_find(const struct xml_node *presence, struct caps *ret_caps)
{
    const struct xml_node *c = xml_node_child(presence, "c", XMPP_NS_CAPS);

    if (!c)
        return false;
    *ret_caps = (struct caps){.hash = xml_node_attr(c, "hash"),
                              .node = xml_node_attr(c, "node"),
                              .ver = xml_node_attr(c, "ver")};
    return ret_caps->ver.size > 0 && ret_caps->ver.size <= CAPS_TEXT_MAX &&
           ret_caps->node.size <= CAPS_TEXT_MAX && ret_caps->hash.size <= CAPS_TEXT_MAX &&
           span_index(ret_caps->hash, '/') == ret_caps->hash.size;
}

/* ---- Request ----------------------------------------------------------------------------- */

struct xml_node *caps_request(struct arena *arena, const struct caps *caps, struct span from,
                              struct span to)
{
    CLEANUP(strbuf_done) struct strbuf node = {0};

    strbuf_printf(&node, "%.*s#%.*s", SPAN_ARG(caps->node), SPAN_ARG(caps->ver));
    struct xml_node *iq =
        stanza_new(arena, STANZA_IQ, STANZA_GET, from, to,
                   span_text(arena_printf(arena, CAPS_ID_PREFIX "%.*s/%.*s",
                                          SPAN_ARG(caps->hash), SPAN_ARG(caps->ver))));
    struct xml_node *query = xml_node_add_new(arena, iq, "query", XMPP_NS_DISCO_INFO);
    xml_node_set_copy(arena, query, "node", strbuf_span(&node));
    return iq;
}

bool caps_answer(const struct stanza *iq, struct caps *ret_caps,
                 const struct xml_node **ret_query)
{
    const struct xml_node *query = stanza_payload(iq);

    if ((iq->type != STANZA_RESULT && iq->type != STANZA_ERROR) || span_is_none(iq->id) ||
        !span_has_prefix(iq->id, SPAN(CAPS_ID_PREFIX)))
        return false;
    const bool is_present =
        iq->type == STANZA_RESULT && query && xml_node_is(query, "query", XMPP_NS_DISCO_INFO);
    const struct span asked = span_from(iq->id, strlen(CAPS_ID_PREFIX));
    const struct span hash = span_first(asked, span_index(asked, '/'));
    *ret_caps = (struct caps){.hash = hash.size ? hash : SPAN_NONE,
                              .ver = span_from(asked, hash.size + 1)};
    *ret_query = is_present ? query : NULL;
    return true;
}

/* ---- Hash verification ------------------------------------------------------------------- */

/* Parts of the verification string, to be sorted. */
struct caps_parts {
    struct span *rows;
    size_t count;
    bool is_bad; /* a duplicate, too many parts, or an ambiguous part */
};

static struct caps_parts caps_parts_new(struct arena *arena, size_t count)
{
    return (struct caps_parts){.rows = arena_zeroed(arena, (count + 1) * sizeof(struct span)),
                               .is_bad = count > CAPS_PARTS_MAX};
}

/* A part that contains the separator '<' would make the string ambiguous. */
static void caps_add(struct caps_parts *parts, struct span row)
{
    parts->is_bad = parts->is_bad || span_index(row, '<') != row.size;
    parts->rows[parts->count++] = row;
}

static int caps_order(const void *a, const void *b)
{
    return span_compare(*(const struct span *)a, *(const struct span *)b);
}

static void caps_sort(struct caps_parts *parts)
{
    qsort(parts->rows, parts->count, sizeof(parts->rows[0]), caps_order);
    for (size_t i = 1; i < parts->count; i++)
        parts->is_bad = parts->is_bad || span_equal(parts->rows[i - 1], parts->rows[i]);
}

static void caps_write(const struct caps_parts *parts, struct strbuf *out)
{
    for (size_t i = 0; i < parts->count; i++) {
        strbuf_add(out, parts->rows[i]);
        strbuf_add_byte(out, '<');
    }
}

static size_t caps_count(const struct xml_node *parent, const char *name, const char *ns)
{
    size_t count = 0;
    for (const struct xml_node *n = xml_node_child(parent, name, ns); n;
         n = xml_node_next(n, name, ns))
        count++;
    return count;
}

/* category/type/lang/name */
static bool caps_write_identities(const struct xml_node *query, struct arena *arena,
                                  struct strbuf *out)
{
    struct caps_parts parts =
        caps_parts_new(arena, caps_count(query, "identity", XMPP_NS_DISCO_INFO));
    const struct xml_node *n = xml_node_child(query, "identity", XMPP_NS_DISCO_INFO);

    for (; n && !parts.is_bad; n = xml_node_next(n, "identity", XMPP_NS_DISCO_INFO)) {
        caps_add(&parts, span_text(arena_printf(arena, "%.*s/%.*s/%.*s/%.*s",
                                                SPAN_ARG(xml_node_attr(n, "category")),
                                                SPAN_ARG(xml_node_attr(n, "type")),
                                                SPAN_ARG(xml_node_lang(n)),
                                                SPAN_ARG(xml_node_attr(n, "name")))));
    }
    caps_sort(&parts);
    caps_write(&parts, out);
    return !parts.is_bad;
}

static bool caps_write_features(const struct xml_node *query, struct arena *arena,
                                struct strbuf *out)
{
    struct caps_parts parts =
        caps_parts_new(arena, caps_count(query, "feature", XMPP_NS_DISCO_INFO));
    const struct xml_node *n = xml_node_child(query, "feature", XMPP_NS_DISCO_INFO);

    for (; n && !parts.is_bad; n = xml_node_next(n, "feature", XMPP_NS_DISCO_INFO))
        caps_add(&parts, xml_node_attr(n, "var"));
    caps_sort(&parts);
    caps_write(&parts, out);
    return !parts.is_bad;
}

/* var<value<value< */
static bool caps_write_field(const struct xml_node *field, struct arena *arena,
                             struct strbuf *out)
{
    struct caps_parts values = caps_parts_new(arena, dataform_value_count(field));
    const struct xml_node *value = xml_node_child(field, "value", XMPP_NS_DATA);

    for (; value && !values.is_bad; value = xml_node_next(value, "value", XMPP_NS_DATA))
        caps_add(&values, xml_node_text(value, arena));
    qsort(values.rows, values.count, sizeof(values.rows[0]), caps_order);
    strbuf_add(out, xml_node_attr(field, "var"));
    strbuf_add_byte(out, '<');
    caps_write(&values, out);
    return !values.is_bad;
}

/* FORM_TYPE<field field ...; each row is a whole field, its separators included. */
static bool caps_write_form(const struct xml_node *form, struct arena *arena,
                            struct strbuf *out)
{
    struct caps_parts fields = caps_parts_new(arena, caps_count(form, "field", XMPP_NS_DATA));
    const struct xml_node *field = xml_node_child(form, "field", XMPP_NS_DATA);
    bool is_good = !fields.is_bad;

    for (; field && is_good; field = xml_node_next(field, "field", XMPP_NS_DATA)) {
        CLEANUP(strbuf_done) struct strbuf row = {0};
        const struct span var = xml_node_attr(field, "var");
        if (span_is(var, "FORM_TYPE"))
            continue;
        is_good = span_index(var, '<') == var.size && caps_write_field(field, arena, &row);
        fields.rows[fields.count++] = arena_copy(arena, strbuf_span(&row));
    }
    qsort(fields.rows, fields.count, sizeof(fields.rows[0]), caps_order);
    strbuf_add(out, dataform_form_type(form, arena));
    strbuf_add_byte(out, '<');
    for (size_t i = 0; i < fields.count; i++)
        strbuf_add(out, fields.rows[i]);
    return is_good;
}

/* Forms without a FORM_TYPE are ignored. */
static bool caps_write_forms(const struct xml_node *query, struct arena *arena,
                             struct strbuf *out)
{
    struct caps_parts forms = caps_parts_new(arena, caps_count(query, "x", XMPP_NS_DATA));
    const struct xml_node *form = xml_node_child(query, "x", XMPP_NS_DATA);
    bool is_good = !forms.is_bad;

    for (; form && is_good; form = xml_node_next(form, "x", XMPP_NS_DATA)) {
        CLEANUP(strbuf_done) struct strbuf row = {0};
        const struct span type = dataform_form_type(form, arena);
        if (type.size == 0)
            continue;
        is_good = span_index(type, '<') == type.size && caps_write_form(form, arena, &row);
        forms.rows[forms.count++] = arena_copy(arena, strbuf_span(&row));
    }
    caps_sort(&forms);
    for (size_t i = 0; i < forms.count; i++)
        strbuf_add(out, forms.rows[i]);
    return is_good && !forms.is_bad;
}

static const EVP_MD *caps_digest(struct span hash)
{
    if (span_is(hash, "sha-1"))
        return EVP_sha1();
    if (span_is(hash, "sha-256"))
        return EVP_sha256();
    return span_is(hash, "sha-512") ? EVP_sha512() : NULL;
}

bool caps_ver(const struct xml_node *query, struct span hash, struct arena *arena,
              struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const EVP_MD *kind = caps_digest(hash);
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned digest_size = 0;

    if (!kind || !caps_write_identities(query, arena, &text) ||
        !caps_write_features(query, arena, &text) || !caps_write_forms(query, arena, &text))
        return false;
    if (EVP_Digest(strbuf_span(&text).ptr, text.size, digest, &digest_size, kind, NULL) != 1)
        abort(); /* out of memory */
    base64_encode(out, span_of(digest, digest_size));
    return true;
}

bool caps_verify(const struct xml_node *query, const struct caps *caps, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf ver = {0};

    return caps_ver(query, caps->hash, arena, &ver) && span_equal(strbuf_span(&ver), caps->ver);
}

void caps_interests(const struct xml_node *query, struct strbuf *out)
{
    const struct span suffix = SPAN("+notify");
    const struct xml_node *n = xml_node_child(query, "feature", XMPP_NS_DISCO_INFO);

    for (; n; n = xml_node_next(n, "feature", XMPP_NS_DISCO_INFO)) {
        const struct span var = xml_node_attr(n, "var");
        if (var.size <= suffix.size || out->size + var.size > CAPS_INTERESTS_MAX ||
            !span_equal(span_from(var, var.size - suffix.size), suffix))
            continue;
        strbuf_add(out, span_first(var, var.size - suffix.size));
        strbuf_add_byte(out, '\0');
    }
}
