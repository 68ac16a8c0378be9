/* SPDX-License-Identifier: Apache-2.0 */
/* Packets of SFTP version 3 (draft-ietf-secsh-filexfer-02). libssh's own SFTP client waits for
 * the response to each write, and cannot be interrupted. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

enum sftp_packet_type {
    SFTP_PACKET_INIT = 1,
    SFTP_PACKET_VERSION = 2,
    SFTP_PACKET_OPEN = 3,
    SFTP_PACKET_CLOSE = 4,
    SFTP_PACKET_READ = 5,
    SFTP_PACKET_WRITE = 6,
    SFTP_PACKET_OPENDIR = 11,
    SFTP_PACKET_READDIR = 12,
    SFTP_PACKET_REMOVE = 13,
    SFTP_PACKET_MKDIR = 14,
    SFTP_PACKET_STAT = 17,
    SFTP_PACKET_RENAME = 18,
    SFTP_PACKET_STATUS = 101,
    SFTP_PACKET_HANDLE = 102,
    SFTP_PACKET_DATA = 103,
    SFTP_PACKET_NAME = 104,
    SFTP_PACKET_ATTRS = 105,
    SFTP_PACKET_EXTENDED = 200,
    SFTP_PACKET_EXTENDED_REPLY = 201,
};

enum { SFTP_PACKET_HAS_SIZE = 1, SFTP_PACKET_HAS_PERMISSIONS = 4 }; /* flags of attributes */

/* Append a big-endian number of `size` bytes, and a string with its length. */
void sftp_packet_add_number(struct strbuf *out, uint64_t value, size_t size);
void sftp_packet_add_string(struct strbuf *out, struct span text);

/* Reading past the end sets is_short, and gives 0 or an empty string. */
struct sftp_packet_cursor {
    struct span rest;
    bool is_short;
};

uint64_t sftp_packet_take_number(struct sftp_packet_cursor *c, size_t size);
struct span sftp_packet_take_string(struct sftp_packet_cursor *c);

/* Reads one entry of a NAME response, and returns its name. The size is UINT64_MAX if the
 * server gives none. */
struct span sftp_packet_take_entry(struct sftp_packet_cursor *c, uint64_t *ret_size);
