/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_options.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/macros.h"

enum option_kind { OPTION_TEXT, OPTION_NUMBER, OPTION_SECONDS, OPTION_CHOICE };

struct option_row {
    const char *name;
    enum option_kind kind;
    size_t offset;
    const char *standard;
    uint32_t min, max;      /* of a number; seconds: in ms */
    const char *choices[4]; /* the value is the position */
    const char *help;
};

#define FIELD(field) offsetof(struct load_options, field)
#define TEXT(name, field, standard, help)                                                      \
    {name, OPTION_TEXT, FIELD(field), standard, 0, 0, {NULL}, help}
#define NUMBER(name, field, standard, min, max, help)                                          \
    {name, OPTION_NUMBER, FIELD(field), standard, min, max, {NULL}, help}
#define SECONDS(name, field, standard, help)                                                   \
    {name, OPTION_SECONDS, FIELD(field), standard, 0, 86400000, {NULL}, help}
#define CHOICE(name, field, standard, help, ...)                                               \
    {name, OPTION_CHOICE, FIELD(field), standard, 0, 0, {__VA_ARGS__}, help}

static const struct option_row rows[] = {
    TEXT("address", address, "127.0.0.1", "IPv4 address of the server; ADDRESS,...: in turn"),
    TEXT("homes", homes, NULL, "digits that give the accounts their addresses, in turn"),
    NUMBER("port", port, "5222", 1, 65535, "its port"),
    CHOICE("tls", is_direct, "starttls", "how TLS begins", "starttls", "direct"),
    TEXT("tls-group", tls_group, "X25519", "the only key exchange group that is offered"),
    CHOICE("tickets", has_tickets, "off", "reconnects resume the TLS session", "off", "on"),
    TEXT("ca", ca, NULL, "PEM file that the server's certificate is held against"),
    TEXT("domain", domain, "localhost", "the XMPP domain"),
    TEXT("second-domain", second_domain, NULL, "that of the odd accounts, for federation"),
    NUMBER("first", first, "0", 0, 10000000, "number of the first account, u<first>"),
    NUMBER("users", users, "2", 1, 1000000, "accounts in use"),
    TEXT("password", password, "load-owl-7", "of every account"),
    CHOICE("mechanism", is_plain, "SCRAM-SHA-256", "SASL, never -PLUS", "SCRAM-SHA-256",
           "PLAIN"),
    CHOICE("fast", has_fast, "off", "SASL2, Bind 2; reconnects use a FAST token", "off", "on"),
    TEXT("keys", keys_file, NULL, "cache of SCRAM keys, read and written"),
    TEXT("tokens", tokens_file, NULL, "SASL OAUTHBEARER; the first line is u0's access token"),
    CHOICE("sm", has_sm, "off", "XEP-0198; acks: not resumable", "off", "on", "acks"),
    NUMBER("sm-every", sm_every, "10", 1, 1000000, "stanzas sent for each <r/> of ours"),
    CHOICE("csi", has_csi, "off", "XEP-0352: says <active/>", "off", "on"),
    CHOICE("carbons", has_carbons, "off", "XEP-0280", "off", "on"),
    CHOICE("hint", hint, "none", "XEP-0334 child in messages", "none", "no-store", "store"),
    NUMBER("inflight", inflight, "64", 1, 100000, "sign-ins in flight at once"),
    TEXT("watch", watch, NULL, "PID[,PID...]: the server's processes"),
    NUMBER("bytes", bytes, "200", 48, 1000000, "size of a message's body"),
    SECONDS("seconds", seconds_ms, "10", "measured window"),
    SECONDS("warmup", warmup_ms, "1", "before it"),
    SECONDS("limit", limit_ms, "300", "the whole run ends after this"),
    SECONDS("hold", hold_ms, "10", "idle: how long they stay"),
    TEXT("phase-file", phase_file, NULL, "gets lines `begin T` and `end T`"),
    TEXT("go-file", go_file, NULL, "clients write only while this file exists"),
    NUMBER("count", count, "0", 0, 100000000, "signin: in all, 0: one a user; else operations"),
    CHOICE("then", is_dropping, "close", "how sessions end", "close", "drop"),
    CHOICE("roster", has_roster, "off", "signin: also roster and presence", "off", "on"),
    TEXT("status", status, NULL, "refuge: counts the contacts that show this status text"),
    NUMBER("window", window, "0", 0, 100000, "closed loop: outstanding for each sender"),
    NUMBER("total", total, "0", 0, 100000, "closed loop: outstanding over all senders"),
    NUMBER("rate", rate, "0", 0, 10000000, "open loop: operations a second over all"),
    CHOICE("to", is_to_full, "bare", "chat: the address written to", "bare", "full"),
    NUMBER("resources", resources, "20", 1, 1000, "fanout: of u<first>"),
    NUMBER("senders", senders, "4", 1, 10000, "fanout: accounts that write to it"),
    NUMBER("group", group, "21", 2, 1000, "accounts that are contacts of each other"),
    NUMBER("rooms", rooms, "8", 0, 8, "bursts: rooms that each client joins"),
    NUMBER("message-rate", message_rate, "200", 1, 10000000, "churn: messages a second"),
    NUMBER("messages", messages, "100", 1, 100000000, "queue: for each user; else in all"),
    NUMBER("page", page, "50", 1, 1000, "archive: messages on a page"),
    NUMBER("pages", pages, "500", 1, 1000000, "archive: pages asked for"),
    CHOICE("fill", is_filling, "on", "archive: whether to write the messages", "off", "on"),
    TEXT("text", text_file, NULL, "office: a file with a message's text in each line"),
    CHOICE("broadcast", has_broadcast, "on", "room: participants' presence", "off", "on"),
    CHOICE("receipts", has_receipts, "off", "office: a receipt and a marker each", "off", "on"),
};

enum { ROW_COUNT = COUNT_OF(rows) };

static int number_set(const char *text, uint32_t min, uint32_t max, double scale, uint32_t *ret)
{
    char *end = NULL;
    const double number = strtod(text, &end) * scale;
    if (end == text || *end != '\0' || !(number >= min) || number > max)
        return 2;
    *ret = (uint32_t)number;
    return 0;
}

static int choice_set(const struct option_row *row, const char *text, uint32_t *ret)
{
    for (uint32_t i = 0; i < 4 && row->choices[i]; i++)
        if (strcmp(row->choices[i], text) == 0) {
            *ret = i;
            return 0;
        }
    return 2;
}

static int row_set(const struct option_row *row, const char *text, struct load_options *o)
{
    void *field = (char *)o + row->offset;
    switch (row->kind) {
    case OPTION_TEXT:
        *(const char **)field = text;
        return 0;
    case OPTION_NUMBER:
        return number_set(text, row->min, row->max, 1, field);
    case OPTION_SECONDS:
        return number_set(text, row->min, row->max, 1000, field);
    case OPTION_CHOICE:
        return choice_set(row, text, field);
    }
    return 2;
}

static int pids_set(struct load_options *o)
{
    const char *text = o->watch;
    while (text && *text) {
        char *end = NULL;
        const long pid = strtol(text, &end, 10);
        const bool is_sound = end != text && (*end == ',' || *end == '\0') && pid > 0;
        if (!is_sound || pid > INT32_MAX || o->pid_count == LOAD_OPTIONS_PIDS_MAX)
            return 2;
        o->pids[o->pid_count++] = (int)pid;
        text = *end ? end + 1 : end;
    }
    return 0;
}

/* The addresses, cut at the commas; whether they are any shows when they are connected to. */
static int places_set(struct load_options *o)
{
    for (const char *text = o->address; text;) {
        const size_t size = strcspn(text, ",");
        if (size == 0 || size >= LOAD_OPTIONS_PLACE_SIZE ||
            o->place_count == LOAD_OPTIONS_PLACES_MAX)
            return 2;
        memcpy(o->places[o->place_count++], text, size);
        text = text[size] ? text + size + 1 : NULL;
    }
    return 0;
}

static const struct option_row *row_named(const char *word)
{
    if (strncmp(word, "--", 2) != 0)
        return NULL;
    for (size_t i = 0; i < ROW_COUNT; i++)
        if (strcmp(rows[i].name, word + 2) == 0)
            return &rows[i];
    return NULL;
}

int load_options_parse(int argc, char **argv, struct load_options *ret_options, FILE *trouble)
{
    struct load_options o = {0};
    for (size_t i = 0; i < ROW_COUNT; i++)
        if (rows[i].standard)
            (void)row_set(&rows[i], rows[i].standard, &o);
    if (argc < 2 || argv[1][0] == '-') {
        (void)fputs("xmpp_load: which scenario?\n", trouble);
        return 2;
    }
    o.scenario = argv[1];
    for (int i = 2; i < argc; i += 2) {
        const struct option_row *row = row_named(argv[i]);
        if (!row || i + 1 == argc || row_set(row, argv[i + 1], &o) != 0) {
            (void)fprintf(trouble, "xmpp_load: %s %s: %s\n", argv[i],
                          i + 1 < argc ? argv[i + 1] : "",
                          row ? "no such value" : "no such option");
            return 2;
        }
    }
    if (pids_set(&o) != 0) {
        (void)fprintf(trouble, "xmpp_load: --watch %s: not process ids\n", o.watch);
        return 2;
    }
    if (places_set(&o) != 0) {
        (void)fprintf(trouble, "xmpp_load: --address %s: not addresses\n", o.address);
        return 2;
    }
    if ((o.window > 0) + (o.total > 0) + (o.rate > 0) > 1) {
        (void)fputs("xmpp_load: only one of --window, --total and --rate\n", trouble);
        return 2;
    }
    *ret_options = o;
    return 0;
}

void load_options_help(FILE *out)
{
    for (size_t i = 0; i < ROW_COUNT; i++) {
        const struct option_row *row = &rows[i];
        (void)fprintf(out, "  --%-13s %s", row->name, row->help);
        for (size_t k = 0; k < 4 && row->choices[k]; k++)
            (void)fprintf(out, "%s%s", k ? "|" : ": ", row->choices[k]);
        (void)fprintf(out, row->standard ? " (%s)\n" : "\n", row->standard);
    }
}
