/* SPDX-License-Identifier: Apache-2.0 */
/* Command-line parsing for presencectl: global options, then a verb and its options. */
#pragma once

#include <stddef.h>

#include "admin/cli/core/cli_client.h"
#include "admin/cli/core/cli_output.h"
#include "base/util/arena.h"

enum { CLI_ARGS_MAX = 16, CLI_GIVEN_MAX = 128, CLI_SOCKET_SIZE = 256 };

/* An option of one verb. It follows the verb, and hides a general option of the same name. */
struct cli_flag {
    const char *name;  /* without "--"; NULL ends a list */
    const char *value; /* placeholder in the help, "FILE"; NULL: takes no value */
    const char *help;
    const void *data; /* for use by the verb */
};

/* For cli_flag.value: a boolean option, which means true without a value. */
#define CLI_FLAG_BOOLEAN "[true|false]"

struct cli_given {
    const struct cli_flag *flag;
    const char *value; /* "true" for an option without a value */
};

struct cli_verb_table {
    const struct cli_verb *verbs;
    size_t count;
};

/* The parsed command line. Strings point into argv and the environment. */
struct cli_command {
    const struct cli_verb *verb;
    struct cli_verb_table all_verbs;
    const char *args[CLI_ARGS_MAX]; /* after the verb */
    size_t arg_count;
    enum cli_format format;
    struct cli_endpoint where;
    char socket[CLI_SOCKET_SIZE]; /* storage for the default path */
    bool has_timeout;             /* --timeout was given */
    bool has_separator;           /* "--" was given */
    bool is_password_stdin, is_revoke, is_standard;
    bool is_daily, is_welcome, is_quiet; /* for announcements */
    const char *domain, *token, *valid;
    const char *mode, *ha, *fallback; /* for groups */
    const char *subject, *before, *format_of_file;
    const char *passphrase_file;
    struct cli_given given[CLI_GIVEN_MAX]; /* the verb's own options, in their order */
    size_t given_count;
    struct cli_client *client;
    int exit_code;              /* of the latest call */
    struct cli_answer *answers; /* the latest of each method */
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
    CLI_OPTION_OFFLINE = 4096,           /* not an option: the verb needs no node */
    CLI_OPTION_OFFLINE_WITH_ARGS = 8192, /* the same, when it has arguments */
};

struct cli_verb {
    const char *noun, *word; /* "user", "add"; word "" for a verb of one word */
    const char *usage;       /* arguments: "USER [--password-stdin]" */
    const char *help;        /* one sentence */
    unsigned options;
    size_t args_min, args_max;
    int (*run)(struct cli_command *command); /* returns an exit code */
    const struct cli_flag *flags;            /* or NULL */
    const void *data;
    /* Alternative to flags for a computed list, allocated in the arena. */
    const struct cli_flag *(*make_flags)(struct arena *arena);
    void (*explain)(void); /* prints a further paragraph of its help; may be NULL */
};

#define CLI_VERBS(array) {.verbs = (array), .count = COUNT_OF(array)}

/* The last value given for one of the verb's own options, or NULL. */
const char *cli_command_flag(const struct cli_command *command, const char *name);
/* The same for a string field of a request, which is never modified: "" instead of NULL. */
char *cli_command_text(const struct cli_command *command, const char *name);

/* Parses argv. Returns -1 to continue, or an exit code after printing help or a usage error. */
int cli_command_parse(struct cli_command *command, const struct cli_verb *verbs, size_t count,
                      int argc, char **argv);

/* Frees the answers. */
void cli_command_done(struct cli_command *command);

/* Selects the endpoint: --socket, --node, PRESENCECTL_NODE, or the only admin socket in
 * /run/presenced. Returns -1 to continue, or an exit code after printing what is missing. */
int cli_command_find_node(struct cli_command *command);

/* Calls a method, sets exit_code and returns the response. On failure prints the error and
 * returns NULL.
 *
 * The command owns the response until the next call of the same method returns. So a loop holds
 * one page at a time, and its next request may point into that page. */
void *cli_command_call(struct cli_command *command, const struct rpc_signature *method,
                       const ProtobufCMessage *request);

/* The same with the method's types: CLI_CALL(command, TeamService_Link, &request). */
#define CLI_CALL(command, method, request)                                                     \
    ((method##__RESPONSE *)cli_command_call(command, CLI_REQUEST(method, request)))

/* For code that serves several methods with one type of response. Asserts that type. */
#define CLI_CALL_AS(Type, command, method, request)                                            \
    ((Type *)cli_command_call_as(#Type, command, method, request))
void *cli_command_call_as(const char *type_name, struct cli_command *command,
                          const struct rpc_signature *method, const ProtobufCMessage *request);

/* The second half of cli_command_call(), for a caller that has first examined the reply. */
void *cli_command_take(struct cli_command *command, const struct rpc_signature *method,
                       struct cli_reply *reply);

/* Prints a failed reply, also as JSON or YAML if that is selected. */
void cli_command_report(const struct cli_command *command, const struct cli_reply *reply);

/* The same; returns the exit code for that error. */
int cli_command_fail(const struct cli_command *command, const struct cli_reply *reply);

/* If JSON or YAML output is selected, prints the response and returns true. */
bool cli_command_print(const struct cli_command *command, const void *answer);

/* Asks the user to confirm by typing the name, unless --yes. Returns 0 or an exit code. */
int cli_command_confirm(const struct cli_command *command, const char *what, const char *name);

/* The same for a call, after printing what it would do. The answer confirms that too. */
int cli_command_confirm_call(const struct cli_command *command, const char *what,
                             const char *name, const struct rpc_signature *method,
                             const ProtobufCMessage *request);

/* Prints a warning about a large change. Without --yes, asks whether to go on, or refuses if
 * there is no terminal. Returns 0 or an exit code. */
int cli_command_ask(const struct cli_command *command, const char *warning);

/* Reads a password from standard input, or prompts twice on the terminal. Returns 0 or an exit
 * code. The caller wipes it. */
enum { CLI_PASSWORD_SIZE = 1025 };
int cli_command_password(const struct cli_command *command, const char *user, char *ret_text);
/* Reads a line of standard input, which a terminal does not echo. */
bool cli_command_read_secret(const char *prompt, char *ret_text, size_t size);
/* cli_command_password() for an existing password, with one prompt. */
int cli_command_known_password(const struct cli_command *command, const char *user,
                               char *ret_text);
