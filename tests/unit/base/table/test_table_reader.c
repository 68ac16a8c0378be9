/* SPDX-License-Identifier: Apache-2.0 */
/* Encodings, separators, headers and spreadsheet habits. */
#include "tests/support/unit.h"

#include "base/table/table_reader.h"

static const struct table_column columns[] = {
    {"USER ID", "user|user name|sAMAccountName", .is_required = true},
    {"PASSWORD", NULL, .is_required = true, .is_verbatim = true},
};
static const struct table_layout layout = {columns, 2, 2, true, false};

#define BYTES(literal) {literal, sizeof(literal) - 1}

struct table_case {
    const char *name;
    struct span in;
    /* "line:user|password;" a row, "line!;" a rejected line, "[...]" ignored columns, "W" a
     * warning; or "E:" and a part of the error that rejects the file. */
    const char *want;
    const char *encoding;
};

static const struct table_case cases[] = {
    {"empty", BYTES(""), "", NULL},
    {"no header", BYTES("a,b\nc,d"), "1:a|b;2:c|d;", NULL},
    {"a user named user", BYTES("user,secret\n"), "1:user|secret;", NULL},
    {"the password password", BYTES("a,password\n"), "1:a|password;", NULL},
    {"header in another case", BYTES("Username,Password\r\na,b\r\n"), "2:a|b;", NULL},
    {"column order", BYTES("password,user\nb,a\n"), "2:a|b;", NULL},
    {"no password column", BYTES("\"SamAccountName\",\"DisplayName\"\na,A B\n"),
     "E:no PASSWORD column", NULL},
    {"one known header", BYTES("SamAccountName,Abteilung\na,b\n"), "E:no PASSWORD", NULL},
    {"a column twice", BYTES("user,password,password\n"), "E:two PASSWORD columns", NULL},
    {"the better alias wins", BYTES("user,user id,password\nx,a,b\n"), "[user\n]2:a|b;", NULL},
    {"blanks", BYTES("user, password\n a ,\tb\xc2\xa0\nc, \" d \"\n"), "2:a|b;3:c| d ;", NULL},
    {"semicolons", BYTES("user;password\na;b\nc;d,e\n"), "2:a|b;3:c|d,e;", NULL},
    {"semicolons without a header", BYTES("c;d,e\na;b\n"), "1:c|d,e;2:a|b;", NULL},
    {"a semicolon in a password", BYTES("a,b;c\n"), "1:a|b;c;", NULL},
    {"semicolons in the lines of a quoted cell", BYTES("a,\"b\nc;d\ne;f\ng\"\n"),
     "1:a|b\nc;d\ne;f\ng;", NULL},
    {"commas in the lines of a quoted cell", BYTES("a;\"b\nc,d\ne,f\ng\"\n"),
     "1:a|b\nc,d\ne,f\ng;", NULL},
    {"unquoted vCards",
     BYTES("a,BEGIN:VCARD\nN:b;c,\"\nEND:VCARD\nd,BEGIN:VCARD\ne,BEGIN:VCARD END:VCARD"),
     "1:a|BEGIN:VCARD\nN:b;c,\"\nEND:VCARD;4!;5:e|BEGIN:VCARD END:VCARD;", NULL},
    {"sep line", BYTES("sep=:\na:b,c\n"), "2:a|b,c;", NULL},
    {"CR line ends", BYTES("user,password\ra,b\rc,d"), "2:a|b;3:c|d;", NULL},
    {"empty cells and rows", BYTES("user,password,\na,b,\n,,\n\x1a"), "2:a|b;", NULL},
    {"title lines", BYTES("#TYPE User\nUsers,,\nuser,password\na,b\n"), "4:a|b;", NULL},
    {"a row above the header", BYTES("x,y\nuser,password\na,b\n"), "1!;3:a|b;", NULL},
    {"repeated header", BYTES("user,password\na,b\nuser,password\nc,d\n"), "2:a|b;4:c|d;",
     NULL},
    {"Cisco layout", BYTES("FIRST NAME,USER ID,PASSWORD,,TITLE\nA,a,b,,\n"),
     "[FIRST NAME\ncolumn 4\nTITLE\n]2:a|b;", NULL},
    {"bad lines", BYTES("a\nb,\nc,d,e\nf\"g,h\ni\0,j\nk,l\n"), "1!;2!;3!;4!;5!;6:k|l;", NULL},
    {"text formula and guard", BYTES("=\"007\",'=b\n'+1,x\n"), "1:007|'=b;2:+1|x;", NULL},
    {"rows of sums", BYTES("Total,1\nSumme,\"-1.641,00 €\"\nsuma,4711\ntotal,x1\n"),
     "1!;2!;3:suma|4711;4:total|x1;", NULL},
    {"a code page with CR line ends", BYTES("a,b\rc,d\r\nY\xfdl,x\r"), "E:line 3 is not", NULL},
    {"rounded number", BYTES("4.91512E+11,x\na,1.2E+11\n"), "1!;2:a|1.2E+11;", NULL},
    {"UTF-16 with tabs", BYTES("\xff\xfe\xfc\0\t\0b\0\r\0\n\0"), "1:\xc3\xbc|b;", NULL},
    {"UTF-16 without a mark", BYTES("\0a\0,\0b\0\n"), "E:line 1 is not UTF-8", NULL},
    {"UTF-16 by name", BYTES("\0a\0,\0b\0\n"), "1:a|b;", "UTF-16BE"},
    {"truncated UTF-16", BYTES("\xff\xfex\0\n\0y"), "E:line 2 is not valid UTF-16LE", NULL},
    {"a mark decides", BYTES("\xef\xbb\xbfx,\xfc\ny,z\n"), "1!;2:y|z;", NULL},
    {"a code page", BYTES("a,b\nY\xfdl,x\n"), "E:line 2 is not UTF-8; save the file", NULL},
    {"a code page by name", BYTES("Y\xfdl,x\n"), "1:Yıl|x;", "CP1254"},
    {"CP949 with a line that is also UTF-8", BYTES("\xc4\xa1\xc5\xb2,x\n\xbb\xe7\xbf\xeb,y\n"),
     "E:line 2 is not UTF-8", NULL},
    {"CP949 by name", BYTES("\xc4\xa1\xc5\xb2,x\n"), "1:\xec\xb9\x98\xed\x82\xa8|x;", "CP949"},
    {"mixed encodings", BYTES("m\xc3\xbcller,x\nm\xfcller,y\n"), "E:line 2 is not UTF-8", NULL},
    {"unknown encoding", BYTES("a,b\n"), "E:unknown encoding", "nonesuch"},
    {"workbook", BYTES("PK\3\4"), "E:a workbook or ZIP archive, not text; save the file as CSV",
     NULL},
};

static void table_case_holds(void **state)
{
    const struct table_case *c = *state;
    struct table_reader t;
    struct strbuf seen = {0};
    int rc = table_reader_open(&t, &layout, c->in, c->encoding);
    if (rc < 0) {
        assert_memory_equal(c->want, "E:", 2);
        assert_non_null(strstr(t.error.data, c->want + 2));
        table_reader_done(&t);
        return;
    }
    if (t.ignored.size)
        strbuf_printf(&seen, "[%s]", t.ignored.data);
    while ((rc = table_reader_next(&t)) != 0) {
        if (rc < 0)
            strbuf_printf(&seen, "%zu!;", t.line);
        else
            strbuf_printf(&seen, "%zu:%.*s|%.*s;", t.line, SPAN_ARG(t.cells[0]),
                          SPAN_ARG(t.cells[1]));
    }
    assert_string_equal(strbuf_span(&seen).ptr, c->want);
    table_reader_done(&t);
    strbuf_done(&seen);
}

static void pieces_share_lines_and_encoding(void **state)
{
    struct table_reader t;
    (void)state;
    assert_int_equal(table_reader_open(&t, &layout, SPAN("\xef\xbb\xbfx,b\nc,\"d\n"), NULL), 0);
    assert_int_equal(table_reader_next(&t), 1);
    assert_true(table_reader_wants_more(&t));
    assert_int_equal(table_reader_append(&t, SPAN("e\"\nm\xc3\xbcller,x\n")), 0);
    assert_int_equal(table_reader_append(&t, SPAN("m\xfcller,y\n")), 0);
    assert_int_equal(table_reader_next(&t), 1);
    assert_true(t.line == 2 && span_is(t.cells[1], "d\ne"));
    assert_int_equal(table_reader_next(&t), 1);
    assert_true(table_reader_next(&t) < 0 && t.line == 5);
    assert_int_equal(table_reader_next(&t), 0);
    table_reader_done(&t);

    assert_int_equal(table_reader_open(&t, &layout, SPAN("a,b\nc,d\n"), NULL), 0);
    assert_true(table_reader_append(&t, SPAN("\xbb\xe7\xbf\xeb,y\n")) < 0);
    assert_non_null(strstr(t.error.data, "after the first 2 lines, line 1 is not UTF-8"));
    table_reader_done(&t);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1] = {
        [COUNT_OF(cases)] = cmocka_unit_test(pieces_share_lines_and_encoding)};
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = table_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
