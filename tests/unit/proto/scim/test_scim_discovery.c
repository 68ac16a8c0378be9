/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "proto/scim/scim_discovery.h"
#include "proto/scim/scim_value.h"

static void documents_are_at_their_locations(void **state)
{
    static const char *const rows[][3] = {
        {"ServiceProviderConfig", "", "B/ServiceProviderConfig"},
        {"ResourceTypes", "Group", "B/ResourceTypes/Group"},
        {"Schemas", SCIM_SCHEMA_ENTERPRISE, "B/Schemas/" SCIM_SCHEMA_ENTERPRISE},
        {"Schemas", "Group", ""},
        {"Printers", "", ""},
    };
    const struct scim_discovery server = {.base_url = "B"};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        json_auto_t *document =
            scim_discovery_document(&server, span_text(rows[i][0]), rows[i][1]);
        assert_string_equal(scim_value_text(json_object_get(document, "meta"), "location"),
                            rows[i][2]);
    }
}

static void passwords_are_announced_only_if_accepted(void **state)
{
    (void)state;
    for (int has_passwords = 0; has_passwords <= 1; has_passwords++) {
        const struct scim_discovery server = {"B", has_passwords};
        json_auto_t *schemas = scim_discovery_document(&server, SPAN("Schemas"), "");
        CLEANUP(mem_release) char *text = json_dumps(schemas, 0);
        assert_int_equal(strstr(text, "\"password\"") != NULL, has_passwords);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(documents_are_at_their_locations),
        cmocka_unit_test(passwords_are_announced_only_if_accepted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
