/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/repository_key.h"

#include <stdio.h>

#include "base/sys/entropy.h"
#include "base/sys/file_cipher.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "cluster/services/repository/repository_catalog.h"

enum { KEY_NAME_SIZE = 2 * REPOSITORY_ID_SIZE + 1, KEY_FILES_MAX = 8 /* that are tried */ };

/* A key file is named by a keyed hash of its content and passphrase. Whoever has the key can
 * thus check both without scrypt. */
static void key_name(const struct repository *r, struct span file, struct span passphrase,
                     char ret_name[KEY_NAME_SIZE])
{
    uint8_t id[REPOSITORY_ID_SIZE];
    CLEANUP(strbuf_wipe) struct strbuf both = {0};
    strbuf_add(&both, file);
    strbuf_add(&both, passphrase);
    repository_hash(r, "key", strbuf_span(&both), id);
    ret_name[hex_write(span_of(id, sizeof(id)), ret_name).size] = '\0';
}

static int key_decrypt(struct repository *r, struct span file, struct span passphrase)
{
    struct file_cipher *cipher = NULL;
    CLEANUP(strbuf_wipe) struct strbuf key = {0};
    int rc = file_cipher_open(passphrase, span_first(file, FILE_CIPHER_HEAD_SIZE), &cipher);
    if (rc < 0)
        return rc == ERR_DENIED ? rc : ERR_CORRUPT;
    struct cursor c =
        cursor_of(file.ptr + FILE_CIPHER_HEAD_SIZE, file.size - FILE_CIPHER_HEAD_SIZE);
    rc =
        file_cipher_next(cipher, &c, &key) == 1 && key.size == sizeof(r->key) ? 0 : ERR_CORRUPT;
    if (rc == 0)
        memcpy(r->key, key.data, sizeof(r->key));
    file_cipher_free(cipher);
    return rc;
}

/* Finds the file that holds the key under this passphrase. is_known: of r->key. */
static int key_find(struct repository *r, const struct repository_listing *files,
                    struct span passphrase, bool is_known, char ret_name[KEY_NAME_SIZE])
{
    CLEANUP(strbuf_done) struct strbuf file = {0};
    char path[REPOSITORY_PATH_SIZE];
    int outcome = ERR_NOT_FOUND;
    for (size_t i = 0, tried = 0; i < files->count && tried < KEY_FILES_MAX; i++) {
        const char *name = files->names[i].name;
        if (strlen(name) != KEY_NAME_SIZE - 1)
            continue;
        tried++;
        (void)snprintf(path, sizeof(path), REPOSITORY_KEYS "/%s", name);
        int rc = repository_get_bytes(r, path, false, &file);
        if (rc == 0 && is_known) {
            key_name(r, strbuf_span(&file), passphrase, ret_name);
            rc = strcmp(ret_name, name) == 0 ? 0 : ERR_DENIED;
        } else if (rc == 0) {
            rc = key_decrypt(r, strbuf_span(&file), passphrase);
            memcpy(ret_name, name, KEY_NAME_SIZE);
        }
        if (rc != ERR_DENIED && rc != ERR_CORRUPT)
            return rc;
        outcome = outcome == ERR_DENIED ? outcome : rc;
    }
    if (outcome == ERR_DENIED)
        return target_fail(r->target, outcome, NULL, "wrong passphrase for %.*s/%s",
                           target_name_size(r->target->config.location),
                           r->target->config.location, r->folder);
    return repository_fail(r, outcome, REPOSITORY_KEYS,
                           outcome == ERR_CORRUPT ? "holds a damaged key" : "holds no key");
}

int repository_key_unlock(struct repository *r, struct span passphrase)
{
    CLEANUP(repository_listing_done) struct repository_listing files = {0};
    char name[KEY_NAME_SIZE];
    const int rc = repository_list(r, REPOSITORY_KEYS, &files);
    return rc < 0 ? rc : key_find(r, &files, passphrase, false, name);
}

static int key_write(struct repository *r, struct span passphrase, unsigned cost,
                     char ret_name[KEY_NAME_SIZE])
{
    CLEANUP(strbuf_done) struct strbuf file = {0};
    char path[REPOSITORY_PATH_SIZE];
    struct file_cipher *cipher = file_cipher_new(passphrase, cost, &file);
    file_cipher_add(cipher, span_of(r->key, sizeof(r->key)), true, &file);
    file_cipher_free(cipher);
    key_name(r, strbuf_span(&file), passphrase, ret_name);
    (void)snprintf(path, sizeof(path), REPOSITORY_KEYS "/%s", ret_name);
    return repository_put_plain(r, path, strbuf_span(&file));
}

static bool key_is_unusable(int rc)
{
    return rc == ERR_DENIED || rc == ERR_CORRUPT || rc == ERR_NOT_FOUND;
}

/* Writes a key file, unless backups exist that the key does not open. `refusal` is then
 * returned, with the error that the target has now. */
static int key_replace(struct repository *r, struct span passphrase, bool is_known,
                       unsigned cost, int refusal, char ret_name[KEY_NAME_SIZE])
{
    CLEANUP(repository_catalog_done) struct repository_catalog catalog = {0};
    const struct target before = *r->target;
    if (!is_known)
        entropy_fill(r->key, sizeof(r->key));
    const int rc = repository_catalog_read(r, &catalog);
    if (rc < 0)
        return rc;
    bool is_right = catalog.count == 0;
    for (size_t i = 0; i < catalog.count; i++)
        is_right = is_right || !catalog.backups[i]->error[0];
    if (!is_right)
        return target_fail(r->target, refusal,
                           "use the passphrase of the backups there, or another schedule name",
                           "%s", before.error);
    return key_write(r, passphrase, cost, ret_name);
}

int repository_key_prepare(struct repository *r, struct span passphrase, bool is_known,
                           unsigned cost)
{
    CLEANUP(repository_listing_done) struct repository_listing files = {0};
    char name[KEY_NAME_SIZE] = "";
    int rc = repository_list(r, REPOSITORY_KEYS, &files);
    if (rc < 0)
        return rc;
    rc = is_known ? key_find(r, &files, passphrase, true, name) : ERR_NOT_FOUND;
    if (key_is_unusable(rc))
        rc = key_find(r, &files, passphrase, false, name);
    if (key_is_unusable(rc))
        rc = key_replace(r, passphrase, is_known, cost, rc, name);
    for (size_t i = 0; rc == 0 && i < files.count; i++)
        if (strcmp(files.names[i].name, name) != 0)
            rc = repository_remove(r, REPOSITORY_KEYS, files.names[i].name);
    return rc;
}
