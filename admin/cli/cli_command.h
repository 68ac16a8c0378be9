/* SPDX-License-Identifier: Apache-2.0 */
/* presencectl's command line: global options, then a verb of the table with its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "admin/cli/cli_client.h"
#include "admin/cli/cli_output.h"
#include "base/arena.h"

enum { CLI_ARGS_MAX = 16, CLI_GIVEN_MAX = 128, CLI_SOCKET_SIZE = 256 };

/* An option of one verb. It follows the verb, and hides a general option of the same name. */
struct cli_flag {
    const char *name;  /* without "--"; NULL ends a list */
    const char *value; /* in the help: "FILE"; NULL: it takes none */
    const char *help;
    const void *data; /* the verb's */
};

/* As cli_flag.value: the option alone means true. */
#define CLI_FLAG_BOOLEAN "[true|false]"

struct cli_given {
    const struct cli_flag *flag;
    const char *value; /* "true" for an option without one */
};

/* Everything that was asked for. Texts are those of argv and the environment. */
struct cli_command {
    const struct cli_verb *verb;
    const char *args[CLI_ARGS_MAX]; /* behind the verb */
    size_t arg_count;
    enum cli_format format;
    struct cli_endpoint where;
    char socket[CLI_SOCKET_SIZE]; /* of the default */
    bool is_yes, is_password_stdin, is_revoke, is_standard;
    bool is_daily, is_welcome, is_quiet; /* of an announcement */
    const char *domain, *token, *valid;
    const char *mode, *ha, *fallback; /* of a group */
    const char *subject, *before, *format_of_file;
    const char *passphrase_file;
    struct cli_given given[CLI_GIVEN_MAX]; /* the verb's own options, in their order */
    size_t given_count;
    struct cli_client *client;
};

/* Options that only some verbs take. */
enum {
    CLI_OPTION_YES = 1,
    CLI_OPTION_PASSWORD_STDIN = 2,
    CLI_OPTION_REVOKE = 4,
    CLI_OPTION_DOMAIN = 8,
    CLI_OPTION_STANDARD = 16,
    CLI_OPTION_TOKEN = 32,
    CLI_OPTION_VALID = 64,
    CLI_OPTION_GROUP = 128,    /* --mode, --ha, --fallback */
    CLI_OPTION_ANNOUNCE = 256, /* --subject, --daily, --welcome, --quiet */
    CLI_OPTION_BEFORE = 512,
    CLI_OPTION_FORMAT = 1024,
    CLI_OPTION_PASSPHRASE = 2048,        /* --passphrase-file */
    CLI_OPTION_OFFLINE = 4096,           /* no option: the verb needs no node */
    CLI_OPTION_OFFLINE_WITH_ARGS = 8192, /* the same, when it has arguments */
};

struct cli_verb {
    const char *noun, *word; /* "user", "add"; word "" for a verb of one word */
    const char *usage;       /* behind them: "USER [--password-stdin]" */
    const char *help;        /* one sentence */
    unsigned options;
    size_t args_min, args_max;
    int (*run)(struct cli_command *command); /* an exit code */
    const struct cli_flag *flags;            /* or NULL */
    const void *data;
    /* In place of flags, for a list that is computed; it lives in the arena. */
    const struct cli_flag *(*make_flags)(struct arena *arena);
};

struct cli_verb_table {
    const struct cli_verb *verbs;
    size_t count;
};

#define CLI_VERBS(array)                                                                       \
    {                                                                                          \
        .verbs = (array), .count = sizeof(array) / sizeof((array)[0])                          \
    }

/* The last value given for one of the verb's own options, or NULL. */
const char *cli_command_flag(const struct cli_command *command, const char *name);

/* Reads argv. Returns -1 to go on, or an exit code: help was printed, or usage. */
int cli_command_parse(struct cli_command *command, const struct cli_verb *verbs, size_t count,
                      int argc, char **argv);

/* The default endpoint: --socket, --node, PRESENCECTL_NODE, else the one admin socket in
 * /run/presenced. Returns -1, or an exit code after telling what is missing. */
int cli_command_find_node(struct cli_command *command);

/* Calls a method; on failure tells it. Returns the answer, which the caller frees with
 * protobuf_c_message_free_unpacked(), or NULL and *ret_exit. */
void *cli_command_call(struct cli_command *command, const char *path,
                       const ProtobufCMessage *request,
                       const ProtobufCMessageDescriptor *answer, int *ret_exit);

/* For CLEANUP() of such an answer. */
void cli_command_release(void *answer);

/* When the answer is wanted as JSON or YAML: prints it and returns true. */
bool cli_command_print(const struct cli_command *command, const void *answer);

/* Asks to type the name back, unless --yes. Returns 0, or an exit code. */
int cli_command_confirm(const struct cli_command *command, const char *what, const char *name);

/* A password, from standard input or asked for twice on the terminal. Returns 0 or an exit
 * code. The caller wipes it. */
enum { CLI_PASSWORD_SIZE = 1025 };
int cli_command_password(const struct cli_command *command, const char *user, char *ret_text);
