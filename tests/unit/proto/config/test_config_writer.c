/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/config/config_writer.h"

static void writes_what_it_has_read(void **state)
{
    (void)state;
    static const char text[] = "---\n"
                               "cluster:\n"
                               "  domain: a.test\n"
                               "settings:\n"
                               "  calls.secret: {env: S}\n"
                               "groups:\n"
                               "- name: pair\n"
                               "  nodes: [n1, n2]\n"
                               "  mode: manual\n"
                               "  ha: false\n"
                               "  fallback_seconds: manual\n"
                               "appuser:\n"
                               "- name: \"null\"\n"
                               "  description: '#1: 한'\n"
                               "  roles: [axl]\n"
                               "  password: {file: p, optional: true}\n"
                               "ldapauth:\n"
                               "  enabled: true\n";
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct config_file_cluster *clusters = NULL;
    assert_int_equal(config_file_parse(span_text(text), &arena, &clusters, &out), 0);
    config_writer_cluster(clusters, &out);
    assert_string_equal(out.data, text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(writes_what_it_has_read)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
