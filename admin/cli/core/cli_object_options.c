/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_object_options.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "proto/http/data_image.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

enum { OPTION_FILE_MAX = 256 * 1024, OPTION_SECRETS = OBJECT_SECRET | OBJECT_PASSWORD };

static const char *option_join(struct arena *arena, const char *first, const char *second)
{
    return arena_printf(arena, "%s%s", first, second);
}

const char *cli_object_options_name(const struct object_field *field, struct arena *arena)
{
    char *name = arena_text(arena, span_text(field->option ? field->option : field->name));
    for (char *c = strchr(name, '_'); c; c = strchr(c, '_'))
        *c = '-';
    return name;
}

static const char *option_placeholder(const struct object_field *field, ProtobufCType type)
{
    static const char *const formats[] = {
        [OBJECT_FORMAT_TEXT] = "TEXT",     [OBJECT_FORMAT_HOST] = "HOST",
        [OBJECT_FORMAT_DOMAIN] = "DOMAIN", [OBJECT_FORMAT_MAIL] = "USER@DOMAIN",
        [OBJECT_FORMAT_URI] = "URI",       [OBJECT_FORMAT_HOSTS] = "HOST[,HOST]"};

    if (type == PROTOBUF_C_TYPE_BOOL)
        return CLI_FLAG_BOOLEAN;
    if (type != PROTOBUF_C_TYPE_STRING)
        return "NUMBER";
    if (field->flags & (OBJECT_FILE | OPTION_SECRETS))
        return "FILE";
    if (field->choices)
        return field->choices;
    return field->refers ? "NAME" : formats[field->format];
}

static const char *option_help(const struct object_field *field,
                               const ProtobufCFieldDescriptor *type, bool is_new,
                               struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf help = {0};

    strbuf_add_text(&help, field->help);
    if (type->label == PROTOBUF_C_LABEL_REPEATED)
        strbuf_add_text(&help, " May be repeated.");
    if (type->type != PROTOBUF_C_TYPE_STRING && field->max)
        strbuf_printf(&help, " From %" PRIu64 " to %" PRIu64 ".", field->min, field->max);
    if (is_new && field->fallback)
        strbuf_printf(&help, " Default: %s.", field->fallback);
    else if (is_new && (field->flags & OBJECT_REQUIRED))
        strbuf_add_text(&help, " Required.");
    return arena_text(arena, strbuf_span(&help));
}

const struct cli_flag *cli_object_options(const struct object_kind *kind, bool is_new,
                                          struct arena *arena)
{
    const unsigned hidden = OBJECT_READ_ONLY | (is_new ? 0 : OBJECT_CREATE_ONLY);
    const struct object_field *name_field = object_kind_field(kind, SPAN("name"));
    struct cli_flag *flags = arena_zeroed(arena, (2 * kind->field_count + 2) * sizeof(*flags));
    size_t count = 0;

    for (size_t i = 0; i < kind->field_count; i++) {
        const struct object_field *field = &kind->fields[i];
        const ProtobufCFieldDescriptor *type =
            protobuf_c_message_descriptor_get_field_by_name(kind->type, field->name);
        const char *name = cli_object_options_name(field, arena);
        const bool is_secret = field->flags & OPTION_SECRETS;
        if ((field->flags & hidden) || field == name_field)
            continue;
        flags[count++] = (struct cli_flag){is_secret ? option_join(arena, name, "-file") : name,
                                           option_placeholder(field, type->type),
                                           option_help(field, type, is_new, arena), field};
        if (is_secret)
            flags[count++] = (struct cli_flag){option_join(arena, name, "-stdin"), NULL,
                                               "The same, from standard input.", field};
    }
    if (!is_new && kind->list && !(name_field && (name_field->flags & hidden))) {
        static const struct object_field rename = {.name = "name"};
        flags[count] = (struct cli_flag){"name", "NAME", "A new name.", &rename};
    }
    return flags;
}

enum { OPTION_TYPED_SIZE = 4097 }; /* a terminal takes no longer line */

/* Reads a file, or standard input if path is NULL. Drops a byte order mark. */
static bool option_read_file(const char *path, const struct object_field *field,
                             struct strbuf *text)
{
    const bool is_one_line = !(field->flags & OBJECT_FILE);
    FILE *file = path ? fopen(path, "re") : stdin;
    const bool is_typed = !path && is_one_line && isatty(STDIN_FILENO);
    char typed[OPTION_TYPED_SIZE];
    int c = 0;

    if (is_typed && cli_command_read_secret("Secret (not shown): ", typed, sizeof(typed)))
        strbuf_add_text(text, typed);
    explicit_bzero(typed, sizeof(typed));
    while (file && !is_typed && text->size <= OPTION_FILE_MAX && (c = getc(file)) != EOF &&
           !(is_one_line && c == '\n'))
        if (c != '\r' || field->format == OBJECT_FORMAT_IMAGE)
            strbuf_add_byte(text, (char)c);
    const int failure = !file || ferror(file) ? errno : 0;
    if (file && path)
        (void)fclose(file);
    if (span_has_prefix(strbuf_span(text), SPAN("\xef\xbb\xbf")))
        strbuf_consume(text, 3);
    path = path ? path : "standard input";
    if (failure)
        cli_output_error(NULL, "cannot read %s: %s", path, strerror(failure));
    else if (text->size > OPTION_FILE_MAX)
        cli_output_error(NULL, "%s is larger than %d KiB", path, OPTION_FILE_MAX / 1024);
    else if (text->size == 0)
        cli_output_error(NULL, "%s is empty", path);
    return !failure && text->size > 0 && text->size <= OPTION_FILE_MAX;
}

static bool option_is_named(const struct cli_object_input *input, const char *field)
{
    for (size_t i = 0; i < input->field_count; i++)
        if (strcmp(input->fields[i], field) == 0)
            return true;
    return false;
}

static int option_set(struct cli_object_input *input, const char *field, struct span text,
                      struct arena *arena)
{
    struct object_error error;

    if (!object_value_parse(input->object, field, text, arena, &error)) {
        cli_output_error(NULL, "%s", error.text);
        return CLI_EXIT_USAGE;
    }
    if (!option_is_named(input, field))
        input->fields[input->field_count++] = arena_text(arena, span_text(field));
    return 0;
}

static int option_take(struct cli_object_input *input, const struct cli_given *given,
                       struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    const struct object_field *field = given->flag->data;
    const bool is_secret = field->flags & OPTION_SECRETS;
    const bool is_file = (is_secret || (field->flags & OBJECT_FILE)) && given->value[0];

    if (!is_file)
        strbuf_add_text(&text, given->value);
    else if (!option_read_file(given->flag->value ? given->value : NULL, field, &text))
        return CLI_EXIT_USAGE;
    if (!is_file || field->format != OBJECT_FORMAT_IMAGE)
        return option_set(input, field->name, strbuf_span(&text), arena);
    CLEANUP(strbuf_done) struct strbuf url = {0};
    if (data_image_write(strbuf_span(&text), &url) && url.size <= field->max)
        return option_set(input, field->name, strbuf_span(&url), arena);
    cli_output_error(NULL, "%s is not a PNG, JPEG or SVG image of up to %" PRIu64 " KB",
                     given->value, field->max / 4 * 3 / 1024);
    return CLI_EXIT_USAGE;
}

static int option_ask(const struct cli_command *command, struct cli_object_input *input,
                      const struct object_field *field, struct arena *arena)
{
    char secret[CLI_PASSWORD_SIZE];
    const char *name = cli_object_options_name(field, arena);

    if (!isatty(STDIN_FILENO)) {
        cli_output_error(NULL, "--%s-stdin or --%s-file is required", name, name);
        return CLI_EXIT_USAGE;
    }
    int rc = cli_command_password(command, command->args[0], secret);
    if (rc == 0)
        rc = option_set(input, field->name, span_text(secret), arena);
    explicit_bzero(secret, sizeof(secret));
    return rc;
}

int cli_object_options_read(const struct cli_command *command, const struct object_kind *kind,
                            bool is_new, struct arena *arena,
                            struct cli_object_input *ret_input)
{
    int rc = 0;

    *ret_input = (struct cli_object_input){
        .object = rpc_message_new(arena, kind->type),
        .fields = arena_zeroed(arena, (kind->field_count + 1) * sizeof(char *))};
    if (is_new)
        rc = option_set(ret_input, "name", span_text(command->args[0]), arena);
    for (size_t i = 0; rc == 0 && i < command->given_count; i++)
        if (command->given[i].flag->data)
            rc = option_take(ret_input, &command->given[i], arena);
    for (size_t i = 0; rc == 0 && is_new && i < kind->field_count; i++) {
        const struct object_field *field = &kind->fields[i];
        if ((field->flags & OBJECT_REQUIRED) && (field->flags & OPTION_SECRETS) &&
            !option_is_named(ret_input, field->name))
            rc = option_ask(command, ret_input, field, arena);
    }
    return rc;
}
