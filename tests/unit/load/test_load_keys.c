/* SPDX-License-Identifier: Apache-2.0 */
/* load_keys.h: the exchange of RFC 7677, section 3; what is refused; the file. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "tests/bench/load/load_keys.h"
#include "tests/support/tempdir.h"

#define NONCE "rOprNGfwEbeRWgbNEkqO"
#define SERVER_FIRST                                                                           \
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"
#define FINAL                                                                                  \
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"                             \
    "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
#define SIGNATURE "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="

static int answer(struct load_keys *keys, struct span server_first, struct strbuf *final,
                  struct strbuf *signature)
{
    strbuf_clear(final);
    strbuf_clear(signature);
    return load_keys_answer(keys, SPAN("user"), SPAN("pencil"), SPAN(NONCE), server_first,
                            final, signature);
}

static void proves(void **state)
{
    (void)state;
    struct load_keys keys = {0};
    struct strbuf final = {0}, signature = {0};
    for (int i = 0; i < 2; i++) { /* derived, then remembered */
        assert_int_equal(answer(&keys, SPAN(SERVER_FIRST), &final, &signature), 0);
        assert_string_equal(final.data, FINAL);
        assert_string_equal(signature.data, SIGNATURE);
        assert_int_equal(keys.derived, 1);
    }
    strbuf_done(&final);
    strbuf_done(&signature);
    load_keys_done(&keys);
}

static const char *const refused[] = {
    "",
    "r=rOprNGfwEbeRWgbNEkqO1,s=W22ZaJ0SNY7soEsUEjb6gQ==",           /* no iterations */
    "r=rOprNGfwEbeRWgbNEkqO1,i=4096",                               /* no salt */
    "s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096",                            /* no nonce */
    "r=another,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096",                  /* not ours */
    "r=rOprNGfwEbeRWgbNEkqO1,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=0",       /* none */
    "r=rOprNGfwEbeRWgbNEkqO1,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=40x",     /* no number */
    "r=rOprNGfwEbeRWgbNEkqO1,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=1000001", /* beyond the limit */
    "r=rOprNGfwEbeRWgbNEkqO1,s=*,i=4096",                           /* no base64 */
};

static void refuses(void **state)
{
    (void)state;
    struct load_keys keys = {0};
    struct strbuf final = {0}, signature = {0};
    for (size_t i = 0; i < COUNT_OF(refused); i++) {
        assert_int_equal(answer(&keys, span_text(refused[i]), &final, &signature),
                         ERR_PROTOCOL);
        assert_int_equal(final.size + signature.size, 0);
    }
    assert_int_equal(hashmap_count(&keys.entries), 0);
    strbuf_done(&final);
    strbuf_done(&signature);
}

static void file_remembers(void **state)
{
    (void)state;
    struct load_keys keys = {0}, again = {0};
    struct strbuf final = {0}, signature = {0}, path = {0};
    struct tempdir folder;
    tempdir_make(&folder);
    strbuf_printf(&path, "%s/keys", folder.path);
    assert_int_equal(load_keys_read(&again, path.data), 0); /* no file, no keys */
    assert_int_equal(answer(&keys, SPAN(SERVER_FIRST), &final, &signature), 0);
    assert_int_equal(load_keys_write(&keys, path.data), 0);
    assert_int_equal(load_keys_read(&again, path.data), 0);
    assert_int_equal(answer(&again, SPAN(SERVER_FIRST), &final, &signature), 0);
    assert_int_equal(again.derived, 0);
    assert_string_equal(final.data, FINAL);
    assert_string_equal(signature.data, SIGNATURE);

    FILE *file = fopen(path.data, "we");
    assert_non_null(file);
    (void)fputs("user salt\n", file);
    (void)fclose(file);
    assert_int_equal(load_keys_read(&again, path.data), ERR_PROTOCOL);
    tempdir_remove(&folder);
    strbuf_done(&final);
    strbuf_done(&signature);
    strbuf_done(&path);
    load_keys_done(&keys);
    load_keys_done(&again);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(proves),
        cmocka_unit_test(refuses),
        cmocka_unit_test(file_remembers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
