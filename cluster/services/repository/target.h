/* SPDX-License-Identifier: Apache-2.0 */
/* A backup target: a directory (target_directory.h), a folder on an SFTP server
 * (target_sftp.h) or a prefix in an S3 bucket (target_s3.h), as a tree of files. Paths are
 * relative to it, and consist of letters, digits and "_-./".
 *
 * A failed call leaves a sentence in `error`, and returns ERR_NOT_FOUND, ERR_NO_SPACE or
 * ERR_STORAGE. A callback's error ends the call and is returned unchanged.
 *
 * Threads: any, one at a time. Every call blocks. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/admin/v1/proxy.pb-c.h"

#define TARGET_SFTP_SCHEME  "sftp://"
#define TARGET_S3_SCHEME    "s3:"
#define TARGET_ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
#define TARGET_SIZE_UNKNOWN UINT64_MAX

enum { TARGET_LOCATION_MAX = 640, TARGET_ERROR_SIZE = 1000, TARGET_HINT_SIZE = 300 };

enum target_kind { TARGET_DIRECTORY, TARGET_SFTP, TARGET_S3 };

/* The parts of "/PATH", "sftp://USER@HOST[:PORT]/PATH" or
 * "s3:https://HOST[:PORT]/BUCKET[/PATH]", borrowed from that text. */
struct target_location {
    enum target_kind kind;
    bool is_plain_http; /* "s3:http://" */
    struct span user, bucket;
    struct span server; /* HOST[:PORT] */
    struct span path;   /* without a final '/'; "/~" is the SFTP user's home directory */
};

/* Returns NULL, or what is wrong with the text. Pure. */
const char *target_parse(const char *text, struct target_location *ret_location);

/* Whether it has only the characters of paths, and no component that is empty, "." or "..". */
bool target_is_plain_path(struct span path);

/* Everything is borrowed until the target is closed. Texts are not NULL. */
struct target_config {
    const char *location;
    const char *password, *private_key;
    const char *const *host_keys; /* "SHA256:...", as ssh-keygen -l prints them */
    size_t host_key_count;
    /* For S3. */
    const char *access_key, *secret_key, *region;
    const char *credentials_path;      /* in place of the keys (s3_credentials.h) */
    const char *encryption, *kms_key;  /* server-side; empty: the bucket's default */
    const char *ca;                    /* PEM; empty: the system's CAs */
    bool is_virtual_host;              /* the bucket is in the host name, not in the path */
    const Admin__OutboundProxy *proxy; /* NULL: none */
    bool uses_proxy_variables;         /* https_proxy and no_proxy apply in its place */

    bool (*is_cancelled)(void *arg); /* polled while waiting for a server; may be NULL */
    void *arg;
};

/* Produces the next bytes, borrowed until the next call. None: the end. */
typedef int (*target_source_fn)(struct span *ret_bytes, void *arg);
typedef int (*target_sink_fn)(struct span bytes, void *arg);
/* Must not use the target. */
typedef int (*target_entry_fn)(struct span name, uint64_t size, void *arg);

struct target;
struct target_ops {
    /* Creates a file and the folders above it. A failure may leave a part of it. */
    int (*put)(struct target *t, const char *path, target_source_fn source, void *arg);
    int (*get)(struct target *t, const char *path, target_sink_fn sink, void *arg);
    /* In no order, and without the names that begin with a dot. path may be "". */
    int (*list)(struct target *t, const char *path, target_entry_fn each, void *arg);
    int (*rename)(struct target *t, const char *from, const char *to); /* `to` must be new */
    int (*remove)(struct target *t, const char *path);
    /* Deletes what failed puts have left below a folder, if listings omit that. May be NULL. */
    int (*remove_unfinished)(struct target *t, const char *path);
    void (*close)(struct target *t);
    bool has_atomic_put; /* a file appears whole, with its checksum verified, or not at all */
};

/* Initialize it with its config and zeroes. */
struct target {
    struct target_config config;
    const struct target_ops *ops;
    struct target_location location;
    void *state; /* of the implementation */
    char error[TARGET_ERROR_SIZE], hint[TARGET_HINT_SIZE];
};

/* The length of a location without its final slashes. */
int target_name_size(const char *location);

/* Sets error and hint (which may be NULL), and returns rc. */
int target_fail(struct target *t, int rc, const char *hint, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Also for a target that was not opened. */
void target_close(struct target *t);
