/* SPDX-License-Identifier: Apache-2.0 */
/* Starts the node that `presencectl setup` has configured: as a systemd unit, or on a machine
 * without systemd as a background process. It runs as root. Functions print their errors. */
#pragma once

struct cli_install;
struct passwd;

bool cli_service_has_systemd(void);

/* Creates the directories that systemd would. */
bool cli_service_make_folders(const struct cli_install *node, const struct passwd *user);

/* Has presenced check the node file, as that user. */
bool cli_service_check_file(const char *file, const struct passwd *user);

/* Returns an exit code, once the node answers at its admin socket. A running node stays as it
 * is. */
int cli_service_start(const struct cli_install *node, const char *file,
                      const struct passwd *user);
