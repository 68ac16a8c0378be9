/* SPDX-License-Identifier: Apache-2.0 */
/* Table files given to presencectl, read through base/table/table_reader.h. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "proto/rpc/bulk_file.h"

#define CLI_TABLE_FILE_ENCODING                                                                \
    {"encoding", "NAME", "The file's encoding, such as CP1252. Default: UTF-8.", NULL}

/* Reads the command's first argument ("-": standard input), and prints warnings and the ignored
 * columns. Returns 0, or an exit code after printing the error. Call table_reader_done(). */
int cli_table_file_open(const struct cli_command *command, const struct table_layout *layout,
                        struct table_reader *ret_reader);

/* The two things that it prints, for a caller that opens the file itself. The first returns an
 * exit code. */
int cli_table_file_refuse(const struct cli_command *command, const char *reason);
void cli_table_file_warn(const struct cli_command *command, const struct table_reader *reader);

/* A user cell without a Windows domain ("CORP\user"); prints a warning if it had one. */
struct span cli_table_file_user(const struct cli_command *command, size_t line,
                                struct span cell);
