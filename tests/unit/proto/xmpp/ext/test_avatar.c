/* SPDX-License-Identifier: Apache-2.0 */
/* avatar: the same image as metadata, in a vCard and in presence. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/ext/avatar.h"

#define META  "<metadata xmlns='urn:xmpp:avatar:metadata'"
#define VCARD "<vCard xmlns='vcard-temp'>"
#define MARK  "<x xmlns='vcard-temp:x:update'>"
/* SHA-1 of "abc" (RFC 3174, 7.3), which is YWJj. */
#define ABC "a9993e364706816aba3e25717850c26c9cd0d89d"

static const struct photo_case {
    const char *name, *vcard;
    const char *id; /* NULL: no photo */
} photos[] = {
    {"a photo", VCARD "<PHOTO><TYPE>image/png</TYPE><BINVAL>YWJj</BINVAL></PHOTO></vCard>",
     ABC},
    {"in lines", VCARD "<PHOTO><BINVAL>\n  YW\n  Jj\n</BINVAL></PHOTO></vCard>", ABC},
    {"none", VCARD "<FN>A</FN></vCard>", NULL},
    {"at a URL", VCARD "<PHOTO><EXTVAL>http://a</EXTVAL></PHOTO></vCard>", NULL},
    {"empty", VCARD "<PHOTO><BINVAL/></PHOTO></vCard>", NULL},
    {"no base64", VCARD "<PHOTO><BINVAL>?</BINVAL></PHOTO></vCard>", NULL},
};

static void photo_is_found(void **state)
{
    const struct photo_case *t = *state;
    struct arena a = {0};
    struct avatar photo = {0}, named = {0};
    struct xml_node *vcard = xml_text_parse(&a, t->vcard);
    assert_int_equal(avatar_photo(vcard, &a, &photo), t->id != NULL);
    if (t->id) {
        assert_true(span_is(photo.id, t->id));
        assert_int_equal(photo.size, 3);
        assert_true(avatar_named(avatar_metadata(&a, &photo), &named));
        assert_true(span_equal(named.id, photo.id));
        avatar_remove_photo(vcard);
        assert_false(avatar_photo(vcard, &a, &photo));
        avatar_add_photo(&a, vcard, &photo);
        assert_true(avatar_photo(vcard, &a, &named) && span_equal(named.id, photo.id));
    }
    arena_done(&a);
}

static const struct named_case {
    const char *name, *metadata;
    bool exists;
} named_cases[] = {
    {"one", META "><info id='" ABC "' type='image/png' bytes='3'/></metadata>", true},
    {"none any more", META "/>", false},
    {"at a URL", META "><info id='" ABC "' url='http://a'/></metadata>", false},
    {"the one that is here",
     META "><info id='" ABC "' url='http://a'/><info id='" ABC "'/></metadata>", true},
    {"no hash", META "><info id='1'/></metadata>", false},
};

static void metadata_names_it(void **state)
{
    const struct named_case *t = *state;
    struct arena a = {0};
    struct avatar avatar = {0};
    assert_int_equal(avatar_named(xml_text_parse(&a, t->metadata), &avatar), t->exists);
    arena_done(&a);
}

/* XEP-0398, 5 */
static const struct mark_case {
    const char *name, *before, *hash, *after;
} marks[] = {
    {"says nothing", "<presence/>", "1", "<presence>" MARK "<photo>1</photo></x></presence>"},
    {"does not know", "<presence>" MARK "</x></presence>", "1",
     "<presence>" MARK "<photo>1</photo></x></presence>"},
    {"is wrong", "<presence>" MARK "<photo>2</photo></x></presence>", "1",
     "<presence>" MARK "<photo>1</photo></x></presence>"},
    {"wants none to be shown", "<presence>" MARK "<photo/></x></presence>", "1",
     "<presence>" MARK "<photo/></x></presence>"},
    {"there is none any more", "<presence><show>away</show></presence>", "",
     "<presence><show>away</show>" MARK "<photo/></x></presence>"},
};

static void presence_says_the_hash(void **state)
{
    const struct mark_case *t = *state;
    struct arena a = {0};
    struct xml_node *presence = xml_text_parse(&a, t->before);
    (void)avatar_mark(&a, presence, span_text(t->hash));
    xml_text_assert(presence, t->after);
    assert_false(avatar_mark(&a, presence, span_text(t->hash))); /* it says so now */
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(photos) + COUNT_OF(named_cases) + COUNT_OF(marks)];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, photos, photo_is_found);
    XML_TEXT_ROWS(tests, n, named_cases, metadata_names_it);
    XML_TEXT_ROWS(tests, n, marks, presence_says_the_hash);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
