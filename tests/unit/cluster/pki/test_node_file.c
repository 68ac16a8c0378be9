/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <string.h>

#include "cluster/pki/node_file.h"
#include "tests/support/tempdir.h"

static void a_file_is_replaced_whole(void **state)
{
    struct tempdir dir;
    struct strbuf text = {0}, why = {0};
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(node_file_read(dir.path, "peers", &text, &why), 0);
    assert_int_equal(node_file_write(dir.path, "peers", SPAN("the former one"), &why), 0);
    assert_int_equal(node_file_write(dir.path, "peers", SPAN("new"), &why), 0);
    assert_int_equal(node_file_read(dir.path, "peers", &text, &why), 1);
    assert_string_equal(text.data, "new");
    assert_int_equal(why.size, 0);
    assert_true(node_file_read(dir.path, ".", &text, &why) < 0);
    assert_non_null(strstr(why.data, "cannot read"));
    strbuf_done(&text);
    strbuf_done(&why);
    tempdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_file_is_replaced_whole)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
