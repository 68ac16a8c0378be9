/* SPDX-License-Identifier: Apache-2.0 */
/* ldap_image: which values are images. */
#include "tests/support/xml_text.h"

#include "cluster/services/ldap/ldap_image.h"

static const struct image_case {
    const char *name, *bytes, *type;
} images[] = {
    {"JPEG", "\xff\xd8\xff\xe0", "image/jpeg"},
    {"PNG", "\x89PNG\r\n\x1a\n.", "image/png"},
    {"GIF", "GIF89a.", "image/gif"},
    {"only a signature", "GIF87a", ""},
    {"SVG", "<svg/>", ""},
    {"no bytes", "", ""},
};

static void image_has_its_type(void **state)
{
    const struct image_case *t = *state;
    const char *type = ldap_image_type(span_text(t->bytes));
    assert_string_equal(type ? type : "", t->type);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(images)];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, images, image_has_its_type);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
