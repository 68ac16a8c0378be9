/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_command.h"

#include <assert.h>
#include <errno.h>
#include <glob.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "admin/cli/core/cli_effect.h"
#include "admin/cli/core/cli_help.h"
#include "admin/cli/core/cli_lookup.h"
#include "base/sys/build_version.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "base/util/mem.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_json.h"
#include "proto/rpc/rpc_status.h"

#define RUN_FOLDER "/run/presenced" /* with a folder for each node */

enum { TIMEOUT_STANDARD_S = 60 };

/* ---- The command line ----------------------------------------------------------------- */

struct arguments {
    char **argv;
    int count, next;
};

/* Whether the argument is this option; a value follows "=" or is the next argument. */
static bool option_is(const char *argument, const char *name)
{
    const size_t size = strlen(name);
    return strncmp(argument, name, size) == 0 &&
           (argument[size] == '\0' || argument[size] == '=');
}

static const char *option_value(struct arguments *a, const char *argument)
{
    const char *equals = argument[1] == '-' ? strchr(argument, '=') : NULL;
    if (equals)
        return equals + 1;
    return a->next < a->count ? a->argv[a->next++] : NULL;
}

static int usage_fault(const struct cli_command *command, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static int usage_fault(const struct cli_command *command, const char *format, ...)
{
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    cli_output_error(NULL, "%s", text);
    if (command->verb)
        cli_help_print_usage(command->verb, stderr);
    else
        (void)fputs("hint: presencectl --help lists the commands\n", stderr);
    return CLI_EXIT_USAGE;
}

static bool format_parse(const char *text, enum cli_format *ret_format)
{
    static const char *const names[] = {"table", "wide", "json", "yaml"};
    for (size_t i = 0; i < 4; i++)
        if (strcmp(text, names[i]) == 0) {
            *ret_format = (enum cli_format)i;
            return true;
        }
    return false;
}

/* Parses a general option that takes a value. Returns 1 if the argument is one, 0 if not, -1 if
 * its value is invalid. */
static int option_with_value(struct cli_command *command, struct arguments *a,
                             const char *argument)
{
    const struct {
        const char *name;
        const char **value;
    } texts[] = {
        {"--socket", &command->where.socket},
        {"--node", &command->where.node},
        {"--cert", &command->where.cert},
        {"--key", &command->where.key},
        {"--ca", &command->where.ca},
        {"--domain", &command->domain},
        {"--token", &command->token},
        {"--valid", &command->valid},
        {"--mode", &command->mode},
        {"--ha", &command->ha},
        {"--fallback", &command->fallback},
        {"--subject", &command->subject},
        {"--before", &command->before},
        {"--format", &command->format_of_file},
        {"--passphrase-file", &command->passphrase_file},
    };
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (option_is(argument, texts[i].name)) {
            *texts[i].value = option_value(a, argument);
            return *texts[i].value ? 1 : -1;
        }
    if (strcmp(argument, "--json") == 0) {
        command->format = CLI_JSON;
        return 1;
    }
    if (strcmp(argument, "-o") == 0 || option_is(argument, "--output")) {
        const char *value = option_value(a, argument);
        return value && format_parse(value, &command->format) ? 1 : -1;
    }
    if (option_is(argument, "--timeout")) {
        const char *value = option_value(a, argument);
        char *end = NULL;
        const unsigned long seconds = value ? strtoul(value, &end, 10) : 0;
        if (seconds == 0 || seconds > 3600 || *end != '\0')
            return -1;
        command->where.timeout_ms = (uint32_t)seconds * 1000;
        command->has_timeout = true;
        return 1;
    }
    return 0;
}

static bool option_flag(struct cli_command *command, const char *argument)
{
    const struct {
        const char *name;
        bool *flag;
    } flags[] = {
        {"--yes", &command->where.is_yes},
        {"-y", &command->where.is_yes},
        {"--password-stdin", &command->is_password_stdin},
        {"--revoke", &command->is_revoke},
        {"--default", &command->is_standard},
        {"--daily", &command->is_daily},
        {"--welcome", &command->is_welcome},
        {"--quiet", &command->is_quiet},
        {"--consistent", &command->where.is_consistent},
    };
    for (size_t i = 0; i < COUNT_OF(flags); i++)
        if (strcmp(argument, flags[i].name) == 0) {
            *flags[i].flag = true;
            return true;
        }
    return false;
}

/* Parses one of the verb's own options. Returns 1, 0 or -1 like option_with_value(). */
static int option_of_verb(struct cli_command *command, struct arguments *a,
                          const char *argument)
{
    const struct cli_flag *flag =
        command->verb && argument[1] == '-' ? command->verb->flags : NULL;
    const char *value = "true";

    while (flag && flag->name && !option_is(argument + 2, flag->name))
        flag++;
    if (!flag || !flag->name)
        return 0;
    const bool has_value = strchr(argument, '=') != NULL;
    if (flag->value &&
        (has_value || strcmp(flag->value, CLI_FLAG_BOOLEAN) != 0 ||
         (a->next < a->count && object_value_boolean(span_text(a->argv[a->next])) >= 0)))
        value = option_value(a, argument);
    if (!value || (has_value && !flag->value) || command->given_count == CLI_GIVEN_MAX)
        return -1;
    command->given[command->given_count++] = (struct cli_given){flag, value};
    return 1;
}

const char *cli_command_flag(const struct cli_command *command, const char *name)
{
    for (size_t i = command->given_count; i-- > 0;)
        if (strcmp(command->given[i].flag->name, name) == 0)
            return command->given[i].value;
    return NULL;
}

char *cli_command_text(const struct cli_command *command, const char *name)
{
    const char *value = cli_command_flag(command, name);
    return UNCONST(value ? value : "");
}

/* Returns -1 to continue, or an exit code. */
static int option_add(struct cli_command *command, struct arguments *a, const char *argument)
{
    int rc = option_of_verb(command, a, strcmp(argument, "-f") == 0 ? "--file" : argument);
    if (rc == 0)
        rc = option_flag(command, argument) ? 1 : option_with_value(command, a, argument);
    /* Errors show only the option's name: the value may be a misplaced secret. */
    const int size = (int)strcspn(argument, "=");
    if (rc < 0)
        return usage_fault(command, "%.*s needs a valid value", size, argument);
    if (rc > 0)
        return -1;
    const int exit_code = usage_fault(command, "unknown option %.*s", size, argument);
    if (command->verb)
        cli_lookup_suggest_option(command->verb, span_of(argument, (size_t)size));
    return exit_code;
}

/* Handles a non-option argument: first the verb's noun and word, then its arguments. */
static int word_add(struct cli_command *command, const char **noun, const char *argument)
{
    if (!command->verb)
        return cli_lookup_word(command, noun, argument) ? -1 : CLI_EXIT_USAGE;
    if (command->arg_count == CLI_ARGS_MAX)
        return usage_fault(command, "too many arguments, starting at \"%s\"", argument);
    command->args[command->arg_count++] = argument;
    return -1;
}

/* As the first word, "help" and "version" stand for their options. */
static const char *word_as_option(const char *noun, const char *argument)
{
    if (!noun && strcmp(argument, "help") == 0)
        return "--help";
    return !noun && strcmp(argument, "version") == 0 ? "--version" : argument;
}

static int command_check(const struct cli_command *command, const char *noun)
{
    if (!command->verb && noun) {
        cli_help_print_verbs(&command->all_verbs, noun, stderr);
        cli_output_error("--help after a command lists its options",
                         "\"%s\" needs a subcommand", noun);
        return CLI_EXIT_USAGE;
    }
    if (!command->verb)
        return usage_fault(command, "a command is missing");
    const unsigned allowed = command->verb->options;
    const struct {
        bool is_given;
        unsigned option;
        const char *name;
    } limited[] = {
        {command->where.is_yes, CLI_OPTION_YES, "--yes"},
        {command->is_password_stdin, CLI_OPTION_PASSWORD_STDIN, "--password-stdin"},
        {command->is_revoke, CLI_OPTION_REVOKE, "--revoke"},
        {command->is_standard, CLI_OPTION_STANDARD, "--default"},
        {command->domain != NULL, CLI_OPTION_DOMAIN, "--domain"},
        {command->token != NULL, CLI_OPTION_TOKEN, "--token"},
        {command->valid != NULL, CLI_OPTION_VALID, "--valid"},
        {command->mode != NULL, CLI_OPTION_GROUP, "--mode"},
        {command->ha != NULL, CLI_OPTION_GROUP, "--ha"},
        {command->fallback != NULL, CLI_OPTION_GROUP, "--fallback"},
        {command->subject != NULL, CLI_OPTION_ANNOUNCE, "--subject"},
        {command->is_daily, CLI_OPTION_ANNOUNCE, "--daily"},
        {command->is_welcome, CLI_OPTION_ANNOUNCE, "--welcome"},
        {command->is_quiet, CLI_OPTION_ANNOUNCE, "--quiet"},
        {command->before != NULL, CLI_OPTION_BEFORE, "--before"},
        {command->format_of_file != NULL, CLI_OPTION_FORMAT, "--format"},
        {command->passphrase_file != NULL, CLI_OPTION_PASSPHRASE, "--passphrase-file"},
    };
    for (size_t i = 0; i < COUNT_OF(limited); i++)
        if (limited[i].is_given && !(allowed & limited[i].option))
            return usage_fault(command, "this command does not accept %s", limited[i].name);
    if (command->arg_count < command->verb->args_min)
        return usage_fault(command, "an argument is missing");
    if (command->arg_count > command->verb->args_max)
        return usage_fault(command, "too many arguments, starting at \"%s\"",
                           command->args[command->verb->args_max]);
    return -1;
}

static void command_defaults(struct cli_command *command)
{
    command->where = (struct cli_endpoint){
        .node = getenv("PRESENCECTL_NODE"),
        .cert = getenv("PRESENCECTL_CERT"),
        .key = getenv("PRESENCECTL_KEY"),
        .ca = getenv("PRESENCECTL_CA"),
        .token = getenv("PRESENCECTL_TOKEN"),
        .timeout_ms = TIMEOUT_STANDARD_S * 1000,
    };
}

int cli_command_parse(struct cli_command *command, const struct cli_verb *verbs, size_t count,
                      int argc, char **argv)
{
    *command = (struct cli_command){.all_verbs = {verbs, count}};
    command_defaults(command);
    struct arguments a = {.argv = argv, .count = argc, .next = 1};
    const char *noun = NULL;
    bool is_help = argc < 2;
    while (a.next < a.count) {
        const char *argument = word_as_option(noun, a.argv[a.next++]);
        if (command->has_separator || argument[0] != '-' || argument[1] == '\0') {
            const int rc = word_add(command, &noun, argument);
            if (rc >= 0)
                return rc;
            continue;
        }
        if (strcmp(argument, "--") == 0) {
            command->has_separator = true;
        } else if (strcmp(argument, "-h") == 0 || strcmp(argument, "--help") == 0) {
            is_help = true;
        } else if (strcmp(argument, "--help-all") == 0) {
            cli_help_print_verbs(&command->all_verbs, NULL, stdout);
            return CLI_EXIT_OK;
        } else if (strcmp(argument, "--version") == 0) {
            (void)printf("presencectl %s\n", build_version);
            return CLI_EXIT_OK;
        } else {
            const int rc = option_add(command, &a, argument);
            if (rc >= 0)
                return rc;
        }
    }
    if (!is_help)
        return command_check(command, noun);
    if (command->verb)
        cli_help_print_verb(command->verb);
    else if (noun)
        cli_help_print_verbs(&command->all_verbs, noun, stdout);
    else
        cli_help_print_topics();
    return CLI_EXIT_OK;
}

int cli_command_find_node(struct cli_command *command)
{
    struct cli_endpoint *where = &command->where;
    if (where->socket)
        return -1;
    if (where->node && strchr(where->node, '/')) {
        where->socket = where->node;
        return -1;
    }
    if (where->node)
        return -1;
    glob_t found = {0};
    const int rc = glob(RUN_FOLDER "/*", 0, NULL, &found);
    bool is_denied = access(RUN_FOLDER, R_OK | X_OK) != 0 && errno == EACCES;
    size_t count = 0;
    for (size_t i = 0; rc == 0 && i < found.gl_pathc; i++) {
        char path[CLI_SOCKET_SIZE];
        (void)snprintf(path, sizeof(path), "%s/admin.sock", found.gl_pathv[i]);
        if (access(path, F_OK) != 0)
            is_denied = is_denied || errno == EACCES;
        else if (++count == 1)
            memcpy(command->socket, path, sizeof(path));
    }
    globfree(&found);
    if (count == 1) {
        where->socket = command->socket;
        return -1;
    }
    if (count == 0 && is_denied) {
        cli_output_error("use sudo, or run it as a member of the group presenced",
                         "this command needs root: this user may not open the node's folder "
                         "in " RUN_FOLDER);
        return CLI_EXIT_UNREACHABLE;
    }
    cli_output_error("name one with --socket, --node or PRESENCECTL_NODE",
                     count ? "several nodes are running on this host"
                           : "no node is running on this host");
    return count ? CLI_EXIT_USAGE : CLI_EXIT_UNREACHABLE;
}

/* ---- Calling -------------------------------------------------------------------------- */

void cli_command_report(const struct cli_command *command, const struct cli_reply *reply)
{
    const char *message = reply->message.data ? reply->message.data : "";
    const char *hint = reply->hint.data ? reply->hint.data : "";
    if (command->format == CLI_JSON || command->format == CLI_YAML)
        cli_output_json(json_pack("{s:{s:s,s:s,s:s}}", "error", "code",
                                  rpc_status_name(reply->status), "message", message, "hint",
                                  hint),
                        command->format);
    cli_output_error(hint, "%s", message);
}

int cli_command_fail(const struct cli_command *command, const struct cli_reply *reply)
{
    if (reply->declined)
        return reply->declined;
    cli_command_report(command, reply);
    return reply->status == RPC_STATUS_UNAVAILABLE ||
                   reply->status == RPC_STATUS_DEADLINE_EXCEEDED
               ? CLI_EXIT_UNREACHABLE
               : CLI_EXIT_REFUSED;
}

struct cli_answer {
    struct cli_answer *next;
    const struct rpc_signature *method;
    ProtobufCMessage *message; /* NULL after a failed call */
};

static struct cli_answer *answer_of(struct cli_command *command,
                                    const struct rpc_signature *method)
{
    for (struct cli_answer *answer = command->answers; answer; answer = answer->next)
        if (answer->method == method)
            return answer;
    struct cli_answer *answer = mem_zeroed(1, sizeof(*answer));
    *answer = (struct cli_answer){.next = command->answers, .method = method};
    command->answers = answer;
    return answer;
}

void *cli_command_take(struct cli_command *command, const struct rpc_signature *method,
                       struct cli_reply *reply)
{
    struct cli_answer *answer = answer_of(command, method);
    const bool is_ok = reply->status == RPC_STATUS_OK;
    CLEANUP(arena_done) struct arena arena = {0};

    command->exit_code = is_ok ? CLI_EXIT_OK : cli_command_fail(command, reply);
    if (is_ok && rpc_effect_gravest(rpc_effect_read(strbuf_span(&reply->effects), &arena)) ==
                     RPC_EFFECT_FAILURE)
        command->exit_code = CLI_EXIT_DEGRADED;
    protobuf_c_message_free_unpacked(answer->message, NULL);
    answer->message = is_ok ? STEAL(reply->answer) : NULL;
    return answer->message;
}

void *cli_command_call(struct cli_command *command, const struct rpc_signature *method,
                       const ProtobufCMessage *request)
{
    CLEANUP(cli_client_reply_done) struct cli_reply reply;
    (void)cli_client_call(command->client, method, request, &reply);
    return cli_command_take(command, method, &reply);
}

void *cli_command_call_as(const char *type_name, struct cli_command *command,
                          const struct rpc_signature *method, const ProtobufCMessage *request)
{
    assert(strcmp(method->out->c_name, type_name) == 0);
    (void)type_name;
    return cli_command_call(command, method, request);
}

void cli_command_done(struct cli_command *command)
{
    while (command->answers) {
        struct cli_answer *answer = command->answers;
        command->answers = answer->next;
        protobuf_c_message_free_unpacked(answer->message, NULL);
        free(answer);
    }
}

bool cli_command_print(const struct cli_command *command, const void *answer)
{
    if (command->format != CLI_JSON && command->format != CLI_YAML)
        return false;
    cli_output_json(rpc_json_of(answer), command->format);
    return true;
}

/* ---- Prompts ----------------------------------------------------------------------------- */

static bool read_line(FILE *file, char *text, size_t size)
{
    if (!fgets(text, (int)size, file))
        return false;
    text[strcspn(text, "\r\n")] = '\0';
    return true;
}

int cli_command_ask(const struct cli_command *command, const char *warning)
{
    cli_output_error(NULL, "warning: %s", warning);
    return cli_effect_ask(RPC_EFFECT_LOSS, command->where.is_yes);
}

int cli_command_confirm(const struct cli_command *command, const char *what, const char *name)
{
    if (command->where.is_yes)
        return 0;
    if (!isatty(STDIN_FILENO)) {
        cli_output_error("add --yes", "%s %s needs confirmation", what, name);
        return CLI_EXIT_USAGE;
    }
    char typed[1024] = "";
    (void)fprintf(stderr, "%s %s: type the name to confirm: ", what, name);
    if (!read_line(stdin, typed, sizeof(typed)) || strcmp(typed, name) != 0) {
        cli_output_error(NULL, "not confirmed, nothing was done");
        return CLI_EXIT_REFUSED;
    }
    return 0;
}

int cli_command_confirm_call(const struct cli_command *command, const char *what,
                             const char *name, const struct rpc_signature *method,
                             const ProtobufCMessage *request)
{
    if (!command->where.is_yes)
        cli_client_announce(command->client, method, request);
    return cli_command_confirm(command, what, name);
}

/* ---- These signals are caught during a password prompt, so that terminal echo is restored. */

static const int interrupts[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP};
enum { INTERRUPT_COUNT = COUNT_OF(interrupts) };

static void interrupt_arrived(int number)
{
    (void)number; /* the pending read fails with EINTR */
}

static void interrupts_hold(struct sigaction *ret_before)
{
    const struct sigaction noted = {.sa_handler = interrupt_arrived};
    for (size_t i = 0; i < INTERRUPT_COUNT; i++)
        (void)sigaction(interrupts[i], &noted, &ret_before[i]);
}

static void interrupts_release(const struct sigaction *before)
{
    for (size_t i = 0; i < INTERRUPT_COUNT; i++)
        (void)sigaction(interrupts[i], &before[i], NULL);
}

static bool read_hidden(FILE *terminal, FILE *output, const char *prompt, char *text,
                        size_t size)
{
    struct termios shown, hidden;
    if (tcgetattr(fileno(terminal), &shown) != 0)
        return false;
    struct sigaction before[INTERRUPT_COUNT];
    interrupts_hold(before);
    hidden = shown;
    hidden.c_lflag &= ~(tcflag_t)ECHO;
    /* This discards pending input, so it must precede the prompt. */
    (void)tcsetattr(fileno(terminal), TCSAFLUSH, &hidden);
    (void)fputs(prompt, output);
    (void)fflush(output);
    const bool is_read = read_line(terminal, text, size);
    const int interrupt = is_read || errno != EINTR ? 0 : SIGINT;
    (void)tcsetattr(fileno(terminal), TCSAFLUSH, &shown);
    (void)fputc('\n', output);
    interrupts_release(before);
    if (interrupt)
        (void)raise(interrupt);
    return is_read;
}

bool cli_command_read_secret(const char *prompt, char *ret_text, size_t size)
{
    return isatty(STDIN_FILENO) ? read_hidden(stdin, stderr, prompt, ret_text, size)
                                : read_line(stdin, ret_text, size);
}

static int read_password(const struct cli_command *command, const char *user, bool is_new,
                         char *ret_text)
{
    if (command->is_password_stdin) {
        if (cli_command_read_secret("Password (not shown): ", ret_text, CLI_PASSWORD_SIZE) &&
            ret_text[0])
            return 0;
        cli_output_error(NULL, "no password on standard input");
        return CLI_EXIT_USAGE;
    }
    FILE *terminal = fopen("/dev/tty", "r+e");
    if (!terminal) {
        cli_output_error("use --password-stdin", "there is no terminal to ask for a password");
        return CLI_EXIT_USAGE;
    }
    char prompt[300], again[CLI_PASSWORD_SIZE] = "";
    (void)snprintf(prompt, sizeof(prompt), "Password for %.200s: ", user);
    const bool is_read =
        read_hidden(terminal, terminal, prompt, ret_text, CLI_PASSWORD_SIZE) &&
        (!is_new ||
         read_hidden(terminal, terminal, "Repeat the password: ", again, sizeof(again)));
    const bool is_same = is_read && (!is_new || strcmp(ret_text, again) == 0);
    explicit_bzero(again, sizeof(again));
    (void)fclose(terminal);
    if (is_same)
        return 0;
    cli_output_error(NULL, "%s, nothing was done",
                     is_read ? "the passwords differ" : "no password was given");
    return CLI_EXIT_USAGE;
}

int cli_command_password(const struct cli_command *command, const char *user, char *ret_text)
{
    return read_password(command, user, true, ret_text);
}

int cli_command_known_password(const struct cli_command *command, const char *user,
                               char *ret_text)
{
    return read_password(command, user, false, ret_text);
}
