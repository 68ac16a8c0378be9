/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "cluster/pki/node_cert.h"
#include "tests/support/tempdir.h"

static void saved_credentials_load_back(void **state)
{
    (void)state;
    struct tempdir dir;
    char path[96];
    struct stat st;
    CLEANUP(node_cert_done) struct node_cert saved = {0}, loaded = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    tempdir_make(&dir);
    assert_int_equal(node_cert_load(dir.path, &loaded, &why), 0);
    strbuf_add_text(&saved.authority, "ca");
    strbuf_add_text(&saved.certificate, "node");
    strbuf_add_text(&saved.key, "secret");
    assert_int_equal(node_cert_save(dir.path, &saved, &why), 0);
    assert_int_equal(node_cert_load(dir.path, &loaded, &why), 1);
    const struct tls_pem pem = node_cert_pem(&loaded);
    assert_true(span_is(pem.cert, "node") && span_is(pem.key, "secret") &&
                span_is(pem.ca, "ca"));
    (void)snprintf(path, sizeof(path), "%s/cluster/key.pem", dir.path);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);

    /* A certificate without its key counts as missing, so the node requests a new one. */
    node_cert_done(&loaded);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(node_cert_load(dir.path, &loaded, &why), 0);

    (void)snprintf(path, sizeof(path), "%s/none", dir.path);
    assert_true(node_cert_save(path, &saved, &why) < 0);
    assert_non_null(strstr(why.data, "cannot create"));
    tempdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(saved_credentials_load_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
