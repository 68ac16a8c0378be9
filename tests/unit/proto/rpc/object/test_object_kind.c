/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"

static void ids_and_nouns_are_unique(void **state)
{
    (void)state;
    for (size_t n = 0; object_kind_at(n); n++) {
        const struct object_kind *kind = object_kind_at(n);
        assert_ptr_equal(object_kind_by_id(kind->id), kind);
        for (size_t k = 0; kind->noun && k < n; k++)
            assert_false(object_kind_at(k)->noun &&
                         span_is(span_text(kind->noun), object_kind_at(k)->noun));
    }
    assert_null(object_kind_by_id(0));
}

static void messages_begin_with_the_common_fields(void **state)
{
    (void)state;
    static const char *const common[] = {"name", "uuid", "version", "notice"};
    for (size_t n = 0; object_kind_at(n); n++)
        for (unsigned i = 0; i < COUNT_OF(common); i++)
            assert_string_equal(
                protobuf_c_message_descriptor_get_field(object_kind_at(n)->type, i + 1)->name,
                common[i]);
}

/* A field without a row would escape validation, and a secret one would be returned. */
static void every_field_of_an_api_kind_has_a_row(void **state)
{
    (void)state;
    for (size_t n = 0; object_kind_at(n); n++) {
        const struct object_kind *kind = object_kind_at(n);
        for (unsigned i = 4; kind->noun && i < kind->type->n_fields; i++) {
            const char *name = kind->type->fields[i].name;
            const struct object_field *field = object_kind_field(kind, span_text(name));
            const bool is_secret = strstr(name, "password") || strstr(name, "secret");
            if (!field || (is_secret && kind->type->fields[i].type == PROTOBUF_C_TYPE_STRING &&
                           !(field->flags & (OBJECT_SECRET | OBJECT_PASSWORD))))
                fail_msg("%s.%s", kind->type->short_name, name);
        }
    }
}

static void rows_name_fields_kinds_and_valid_defaults(void **state)
{
    (void)state;
    CLEANUP(arena_done) struct arena arena = {0};
    struct object_error error;
    for (size_t n = 0; object_kind_at(n); n++) {
        const struct object_kind *kind = object_kind_at(n);
        void *object = rpc_message_new(&arena, kind->type);
        for (size_t i = 0; i < kind->field_count; i++) {
            const struct object_field *field = &kind->fields[i];
            assert_non_null(object_value_field(object, field->name));
            assert_true(!field->refers || object_kind_by_id(field->refers));
            assert_true(!field->fallback ||
                        object_value_parse(object, field->name, span_text(field->fallback),
                                           &arena, &error));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_and_nouns_are_unique),
        cmocka_unit_test(messages_begin_with_the_common_fields),
        cmocka_unit_test(every_field_of_an_api_kind_has_a_row),
        cmocka_unit_test(rows_name_fields_kinds_and_valid_defaults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
