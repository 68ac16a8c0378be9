/* SPDX-License-Identifier: Apache-2.0 */
/* node.yaml: defaults, and the reporting of all errors at once, each with its position. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/node_keys.h"

#define BASE "name: n1\naddresses: [127.0.0.1]\ntls: {cert: c, key: k}\n"

struct config_case {
    const char *name, *in;
    const char *want[3]; /* expected in the errors; none: the file is valid */
};

static const struct config_case cases[] = {
    {"a minimal file", BASE, {NULL}},
    {"a word that YAML 1.1 takes for false",
     "name: no\naddresses: ['::1']\ntls: {cert: c, key: k}\n",
     {NULL}},
    {"all errors at once",
     BASE "listeners:\n  xmpp:\n    port: 70000\n    prot: 1\nrol: full\n",
     {"f:6:11: listeners.xmpp.port: ", "f:7:5: unknown key \"prot\", did you mean \"port\"?",
      "f:8:1: unknown key \"rol\", did you mean \"role\"?"}},
    {"caret and default",
     BASE "listeners:\n  xmpp:\n    port: 70000\n",
     {"        port: 70000\n              ^~~~~   default is 5222\n"}},
    {"empty file", "", {"the key \"name\" is missing", "the key \"tls.cert\" is missing"}},
    {"only a comment", "# x\n", {"the key \"name\" is missing"}},
    {"a scalar", "hello\n", {"f:1:1: the file must be a mapping"}},
    {"a list", "- a\n", {"f:1:1: the file must be a mapping"}},
    {"second document",
     BASE "---\nname: n2\n",
     {"f:4:1: the file must contain only one YAML document"}},
    {"seeds", BASE "seeds: [n1.example, 'n2.example:7501', '::1', '[::1]:1']\n", {NULL}},
    {"bad seeds",
     BASE "seeds: ['a:0', 0.0.0.0, 10.0.0]\n",
     {"seeds: \"a:0\" is not HOST", "\"0.0.0.0\" is not HOST", "\"10.0.0\" is not HOST"}},
    {"a bad site", BASE "site: a b\n", {"is not a valid site name"}},
    {"formation without seeds",
     BASE "formation: {secret_file: s}\n",
     {"needs domain, and seeds"}},
    {"key twice", BASE "name: n2\n", {"f:4:1: duplicate key \"name\""}},
    {"section twice",
     BASE "log: {level: info}\nlog: {level: warn}\n",
     {"f:5:1: duplicate key \"log\""}},
    {"octal", BASE "listeners: {xmpp: {port: 010}}\n", {"has a leading zero"}},
    {"hexadecimal",
     BASE "listeners: {xmpp: {port: 0x10}}\n",
     {"f:4:26: listeners.xmpp.port: "}},
    {"port 65535", BASE "listeners: {xmpp: {port: 65535}}\n", {NULL}},
    {"port 65536", BASE "listeners: {xmpp: {port: 65536}}\n", {"listeners.xmpp.port: "}},
    {"port as a word", BASE "listeners: {xmpp: {port: no}}\n", {"listeners.xmpp.port: "}},
    {"port missing", BASE "listeners: {xmpp: {port: }}\n", {"a value is missing"}},
    {"alias", BASE "domain: &d demo.example\nlog: *d\n", {"f:5:6: aliases are not allowed"}},
    {"tag", BASE "domain: !!str demo.example\n", {"tags are not allowed"}},
    {"tab", BASE "log:\n\tlevel: info\n", {"f:5:"}},
    {"bad name",
     "name: N_1\naddresses: [127.0.0.1]\ntls: {cert: c, key: k}\n",
     {"f:1:7: name: \"N_1\" is not a valid node name"}},
    {"bad address", BASE "listeners: {xmpp: {address: localhost}}\n", {"is not an IP address"}},
    {"bad address in the list",
     "name: n1\naddresses: [host]\ntls: {cert: c, key: k}\n",
     {"f:2:13: addresses: \"host\" is not an IP address"}},
    {"list without items",
     "name: n1\naddresses: []\ntls: {cert: c, key: k}\n",
     {"addresses: at least one value is required"}},
    {"a scalar for a list",
     "name: n1\naddresses: 127.0.0.1\ntls: {cert: c, key: k}\n",
     {"addresses: expected a list"}},
    {"bad domain", BASE "domain: a..b\n", {"is not a domain"}},
    {"mapping for a value", BASE "domain: {a: b}\n", {"domain: expected a single value"}},
    {"value for a mapping", BASE "log: info\n", {"log: expected a mapping"}},
    {"bad choice", BASE "role: ful\n", {"f:4:7: role: "}},
    {"anchor bomb", "a: &a [x,x]\nb: &b [*a,*a]\nc: &c [*b,*b]\n", {"unknown key \"a\""}},
    {"control bytes are not printed raw", BASE "x: \"\\e[31m\"\n", {"unknown key \"x\""}},
    {"broken", "name: [\n", {"f:"}},
};

static void config_case_holds(void **state)
{
    const struct config_case *t = *state;
    struct node_config *config = NULL;
    struct strbuf faults = {0};
    const int rc = node_config_parse("f", span_text(t->in), &config, &faults);
    if (!t->want[0]) {
        assert_string_equal(strbuf_span(&faults).ptr, "");
        assert_int_equal(rc, 0);
    } else {
        assert_int_equal(rc, ERR_INVALID);
        assert_null(config);
        for (size_t i = 0; i < COUNT_OF(t->want) && t->want[i]; i++)
            if (!strstr(faults.data, t->want[i]))
                fail_msg("\"%s\" is not in:\n%s", t->want[i], faults.data);
    }
    node_config_free(config);
    strbuf_done(&faults);
}

static void defaults_depend_on_the_node_name(void **state)
{
    (void)state;
    struct node_config *c = NULL;
    struct strbuf faults = {0};
    assert_int_equal(node_config_parse("f", SPAN(BASE), &c, &faults), 0);
    assert_string_equal(c->data_dir, "/var/lib/presenced/n1");
    node_config_socket(c, &faults);
    assert_string_equal(faults.data, "/run/presenced/n1/admin.sock");
    assert_int_equal(c->listeners.xmpp.port, 5222);
    assert_int_equal(c->listeners.xmpps.port, 5223);
    assert_int_equal(c->listeners.admin.port, 9443);
    assert_int_equal(c->listeners.link.port, 7500);
    assert_true(c->listeners.admin.is_enabled);
    assert_string_equal(c->domain, "");
    node_config_free(c);
    strbuf_done(&faults);
}

static void the_admin_listener_defaults_to_loopback(void **state)
{
    (void)state;
    static const struct {
        const char *in, *want;
    } rows[] = {
        {"name: n1\naddresses: [192.0.2.1]\ntls: {cert: c, key: k}\n", "127.0.0.1"},
        {"name: n1\naddresses: [127.0.1.1]\ntls: {cert: c, key: k}\n", "127.0.1.1"},
        {"name: n1\naddresses: [192.0.2.1]\ntls: {cert: c, key: k}\n"
         "listeners: {admin: {address: 192.0.2.1}}\n",
         "192.0.2.1"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct node_config *c = NULL;
        struct strbuf faults = {0};
        assert_int_equal(node_config_parse("f", span_text(rows[i].in), &c, &faults), 0);
        assert_string_equal(c->listeners.admin.address, rows[i].want);
        node_config_free(c);
        strbuf_done(&faults);
    }
}

static void binding_and_advertising_are_separate(void **state)
{
    (void)state;
    static const struct {
        const char *in, *link, *sip, *admin;
    } rows[] = {
        {"", "192.0.2.1 ::2", "192.0.2.1 ::2", "127.0.0.1 ::1"},
        {"listen: 10.0.0.1", "10.0.0.1", "10.0.0.1", "127.0.0.1"},
        {"listen: '::'", "::", "::", "127.0.0.1 ::1"},
        {"listen: '::'\nlisteners: {admin: {public: true}, xmpp: {address: 10.0.0.2}}",
         "::", "10.0.0.2", "::"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct strbuf text = {0}, faults = {0};
        strbuf_printf(&text,
                      "name: n1\naddresses: [192.0.2.1, '::2']\ntls: {cert: c, key: k}\n%s\n",
                      rows[i].in);
        for (int pass = 0; pass < 2; pass++) { /* also as it is printed */
            struct node_config *c = NULL;
            const char *advertised[NODE_CONFIG_ADDRESSES_MAX];
            assert_int_equal(node_config_parse("f", strbuf_span(&text), &c, &faults), 0);
            assert_string_equal(c->listeners.link.bind, rows[i].link);
            assert_string_equal(c->listeners.sip_wss.bind, rows[i].sip);
            assert_string_equal(c->listeners.admin.bind, rows[i].admin);
            assert_int_equal(node_config_link_addresses(c, advertised), 2);
            assert_string_equal(advertised[0], "192.0.2.1");
            strbuf_clear(&text);
            node_keys_print(c, &text);
            node_config_free(c);
        }
        strbuf_done(&text);
        strbuf_done(&faults);
    }
}

static void sip_over_websocket_follows_sips(void **state)
{
    (void)state;
    static const struct {
        const char *in, *want; /* NULL: off */
    } rows[] = {
        {BASE, "127.0.0.1"},
        {BASE "listeners: {sips: {address: 192.0.2.1}}\n", "192.0.2.1"},
        {BASE "listeners: {sips: {enabled: false}}\n", NULL},
        {BASE "listeners: {sips: {port: 5063}}\n", NULL},
        {BASE "listeners: {sips: {port: 5071}, sip_wss: {port: 5073}}\n", "127.0.0.1"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct node_config *c = NULL;
        struct strbuf faults = {0};
        assert_int_equal(node_config_parse("f", span_text(rows[i].in), &c, &faults), 0);
        assert_int_equal(c->listeners.sip_wss.is_enabled, rows[i].want != NULL);
        if (rows[i].want)
            assert_string_equal(c->listeners.sip_wss.address, rows[i].want);
        node_config_free(c);
        strbuf_done(&faults);
    }
}

static void the_link_address_is_advertised_first(void **state)
{
    (void)state;
    static const struct {
        const char *link, *want[3];
    } rows[] = {
        {"192.0.2.1", {"192.0.2.1", "192.0.2.2"}},
        {"192.0.2.2", {"192.0.2.2", "192.0.2.1"}},
        {"10.0.0.1", {"10.0.0.1", "192.0.2.1", "192.0.2.2"}},
        {"0.0.0.0", {"192.0.2.1", "192.0.2.2"}},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct node_config *c = NULL;
        struct strbuf text = {0}, faults = {0};
        const char *addresses[NODE_CONFIG_ADDRESSES_MAX] = {NULL};
        strbuf_printf(&text,
                      "name: n1\naddresses: [192.0.2.1, 192.0.2.2]\ntls: {cert: c, key: k}\n"
                      "listeners: {link: {address: %s}}\n",
                      rows[i].link);
        assert_int_equal(node_config_parse("f", strbuf_span(&text), &c, &faults), 0);
        const size_t count = node_config_link_addresses(c, addresses);
        for (size_t k = 0; k < count; k++)
            assert_string_equal(addresses[k], rows[i].want[k]);
        assert_true(count == 3 || !rows[i].want[count]);
        node_config_free(c);
        strbuf_done(&text);
        strbuf_done(&faults);
    }
}

static void the_printed_config_reads_back(void **state)
{
    (void)state;
    struct node_config *c = NULL, *again = NULL;
    struct strbuf faults = {0}, first = {0}, second = {0};
    assert_int_equal(node_config_parse("f",
                                       SPAN(BASE "domain: demo.example\n"
                                                 "data_dir: \"/a \\\"b\\\\\"\n"
                                                 "listeners: {xmpps: {enabled: false}}\n"),
                                       &c, &faults),
                     0);
    node_keys_print(c, &first);
    assert_int_equal(node_config_parse("f", strbuf_span(&first), &again, &faults), 0);
    node_keys_print(again, &second);
    assert_string_equal(first.data, second.data);
    assert_string_equal(again->data_dir, "/a \"b\\");
    assert_false(again->listeners.xmpps.is_enabled);
    node_config_free(c);
    node_config_free(again);
    strbuf_done(&faults);
    strbuf_done(&first);
    strbuf_done(&second);
}

static void the_environment_overrides_the_file(void **state)
{
    (void)state;
    char *const environment[] = {UNCONST("PRESENCED_NODE_NAME=im-2.example"),
                                 UNCONST("PRESENCED_NODE_ADDRESSES=10.0.0.2, fd00::2"),
                                 UNCONST("PRESENCED_NODE_SEEDS=a.example b.example:7400\n"),
                                 UNCONST("PRESENCED_NODE_LISTENERS_LINK_PORT=7600"),
                                 UNCONST("PRESENCED_NODE_TLS_CERT="),
                                 UNCONST("PRESENCED_OTHER=x"),
                                 UNCONST("PRESENCED_NODE_SERVICE_HOST=10.0.0.9"),
                                 NULL};
    struct node_config *c = NULL;
    struct strbuf faults = {0};
    const struct span text = SPAN("addresses: [127.0.0.1]\ntls: {cert: c, key: k}\n");
    assert_int_equal(node_config_parse_with("f", text, NULL, environment, &c, &faults), 0);
    assert_string_equal(c->data_dir, "/var/lib/presenced/im-2");
    assert_int_equal(c->address_count, 2);
    assert_string_equal(c->addresses[0], "10.0.0.2");
    assert_int_equal(c->seeds[0].port, 7600);
    assert_int_equal(c->seeds[1].port, 7400);
    assert_string_equal(c->tls.cert, "c");
    node_config_free(c);

    char *const wrong[] = {UNCONST("PRESENCED_NODE_NMAE=a"), UNCONST("PRESENCED_NODE_NAME=A_"),
                           UNCONST("PRESENCED_NODE_SEEDS=a:b"), NULL};
    assert_int_equal(node_config_parse_with("f", text, NULL, wrong, &c, &faults), ERR_INVALID);
    assert_non_null(strstr(faults.data, "PRESENCED_NODE_NMAE: the node file has no such key"));
    assert_non_null(
        strstr(faults.data, "PRESENCED_NODE_NAME: \"A_\" is not a valid node name"));
    assert_non_null(strstr(faults.data, "PRESENCED_NODE_SEEDS: \"a:b\" is not HOST"));
    strbuf_done(&faults);
}

static void a_missing_file_is_reported(void **state)
{
    (void)state;
    struct node_config *c = NULL;
    struct strbuf faults = {0};
    assert_true(node_config_read("/nonexistent/node.yaml", &c, &faults) < 0);
    assert_non_null(strstr(faults.data, "/nonexistent/node.yaml: "));
    strbuf_done(&faults);
}

static void the_manual_names_every_key(void **state)
{
    (void)state;
    struct strbuf out = {0};
    node_keys_manual(&out);
    assert_non_null(strstr(out.data, "*listeners.xmpp.port*"));
    assert_non_null(strstr(out.data, "Default: 5222."));
    strbuf_done(&out);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 9];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = config_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    const struct CMUnitTest more[] = {
        cmocka_unit_test(defaults_depend_on_the_node_name),
        cmocka_unit_test(the_admin_listener_defaults_to_loopback),
        cmocka_unit_test(binding_and_advertising_are_separate),
        cmocka_unit_test(sip_over_websocket_follows_sips),
        cmocka_unit_test(the_link_address_is_advertised_first),
        cmocka_unit_test(the_printed_config_reads_back),
        cmocka_unit_test(the_environment_overrides_the_file),
        cmocka_unit_test(a_missing_file_is_reported),
        cmocka_unit_test(the_manual_names_every_key),
    };
    memcpy(tests + COUNT_OF(cases), more, sizeof(more));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
