/* SPDX-License-Identifier: Apache-2.0 */
/* The part of `presencectl setup` that changes this machine: the files in /etc/presenced and
 * the systemd unit. It runs as root. Functions print their errors and return an exit code. */
#pragma once

#include <stddef.h>

enum { CLI_INSTALL_PATH_SIZE = 128 };

struct cli_install {
    const char *host, *name; /* validated: they are written into YAML and paths */
    const char *site;        /* likewise; NULL: none */
    const char *beside;      /* likewise: the node whose machine this witness shares, or NULL */
    const char *listen;      /* an IP address, or NULL */
    const char *cert_file, *key_file; /* NULL: those of that node */
    unsigned public_port;             /* of the public URL; 0: none */
    bool is_witness, is_telephony, is_console_local, is_secure, defers_upgrade;

    /* Set by cli_install_check(). */
    char address[46]; /* the host's first IP address */
    bool shares_cert;
    char shared_cert[CLI_INSTALL_PATH_SIZE], shared_key[CLI_INSTALL_PATH_SIZE];
};

/* Checks the host name and the certificate, without a change. */
int cli_install_check(struct cli_install *node);

/* Whether the certificate, which has passed that check, covers a host name or IP address. */
bool cli_install_covers(const struct cli_install *node, const char *host);

/* Writes the node file, the certificate and the key, has presenced check them, and starts the
 * node (cli_service.h). Another node file of the same name is refused. If the check fails, a
 * new node's files are removed again. */
int cli_install_run(const struct cli_install *node);

/* The path of the node's admin socket. */
void cli_install_socket(const struct cli_install *node, char *ret_path, size_t size);
