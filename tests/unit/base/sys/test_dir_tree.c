/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "tests/support/tempdir.h"

static void removes_all_but_what_links_point_to(void **state)
{
    (void)state;
    struct tempdir dir;
    char tree[96], deep[112], other[96], link[112];
    tempdir_make(&dir);
    (void)snprintf(tree, sizeof(tree), "%s/tree", dir.path);
    (void)snprintf(deep, sizeof(deep), "%s/deep", tree);
    (void)snprintf(other, sizeof(other), "%s/other", dir.path);
    (void)snprintf(link, sizeof(link), "%s/link", tree);
    assert_int_equal(mkdir(tree, 0700) | mkdir(deep, 0700) | mkdir(other, 0700), 0);
    assert_int_equal(symlink(other, link), 0);
    assert_int_equal(dir_tree_sync(tree), 0);
    assert_int_equal(dir_tree_remove(tree), 0);
    assert_int_not_equal(access(tree, F_OK), 0);
    assert_int_equal(access(other, F_OK), 0);
    assert_int_equal(dir_tree_remove(tree), 0); /* nothing there */
    assert_int_equal(dir_tree_sync(tree), -ENOENT);
    tempdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(removes_all_but_what_links_point_to)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
