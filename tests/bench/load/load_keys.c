/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_keys.h"

#include <errno.h>
#include <stdio.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/auth/pbkdf2.h"
#include "proto/auth/scram_verifier.h"

void load_keys_done(struct load_keys *keys)
{
    size_t position = 0;
    void *entry = NULL;
    while (hashmap_next(&keys->entries, &position, NULL, &entry))
        free(entry);
    hashmap_done(&keys->entries);
}

/* ---- the file ---- */

static void keys_file_close(FILE **file)
{
    if (*file)
        (void)fclose(*file);
}

/* The next word of a line; empty at its end. */
static struct span keys_word(struct span *line)
{
    const struct span word = span_first(*line, span_index(*line, ' '));
    *line = span_from(*line, word.size + 1);
    return word;
}

static int keys_key_read(struct span text, uint8_t *out)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    if (base64_decode(&bytes, text) != 0 || bytes.size != LOAD_KEYS_SIZE)
        return ERR_PROTOCOL;
    memcpy(out, bytes.data, LOAD_KEYS_SIZE);
    return 0;
}

static int keys_line_read(struct load_keys *keys, struct span line)
{
    struct load_keys_entry entry;
    struct span rest = line;
    for (int i = 0; i < 3; i++)
        if (keys_word(&rest).size == 0)
            return ERR_PROTOCOL;
    const struct span name = span_first(line, (size_t)(rest.ptr - line.ptr) - 1);
    if (keys_key_read(keys_word(&rest), entry.client_key) < 0 ||
        keys_key_read(keys_word(&rest), entry.server_key) < 0)
        return ERR_PROTOCOL;
    scram_verifier_hash(SCRAM_VERIFIER_SHA_256, span_of(entry.client_key, LOAD_KEYS_SIZE),
                        entry.stored_key);
    struct load_keys_entry *copy = mem_zeroed(1, sizeof(*copy));
    *copy = entry;
    free(hashmap_set(&keys->entries, name, copy));
    return 0;
}

int load_keys_read(struct load_keys *keys, const char *path)
{
    CLEANUP(keys_file_close) FILE *file = fopen(path, "re");
    if (!file)
        return errno == ENOENT ? 0 : -errno;
    CLEANUP(mem_release) char *text = NULL;
    size_t capacity = 0;
    ssize_t size;
    while ((size = getline(&text, &capacity, file)) > 0) {
        const size_t end = (size_t)size - (text[size - 1] == '\n');
        const int rc = keys_line_read(keys, span_of(text, end));
        if (rc < 0)
            return rc;
    }
    return 0; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees text */
}

int load_keys_write(const struct load_keys *keys, const char *path)
{
    CLEANUP(strbuf_done) struct strbuf out = {0}, fresh = {0};
    size_t position = 0;
    struct span name;
    void *value = NULL;
    while (hashmap_next(&keys->entries, &position, &name, &value)) {
        const struct load_keys_entry *entry = value;
        strbuf_add(&out, name);
        strbuf_add_byte(&out, ' ');
        base64_encode(&out, span_of(entry->client_key, LOAD_KEYS_SIZE));
        strbuf_add_byte(&out, ' ');
        base64_encode(&out, span_of(entry->server_key, LOAD_KEYS_SIZE));
        strbuf_add_byte(&out, '\n');
    }
    strbuf_printf(&fresh, "%s.new", path);
    CLEANUP(keys_file_close) FILE *file = fopen(fresh.data, "we");
    if (!file || fwrite(out.data ? out.data : "", 1, out.size, file) != out.size ||
        fflush(file) != 0)
        return -errno;
    return rename(fresh.data, path) == 0 ? 0 : -errno;
}

/* ---- the exchange ---- */

static const struct load_keys_entry *keys_entry(struct load_keys *keys, struct span user,
                                                struct span password, struct span salt,
                                                struct span salt_text, uint32_t iterations)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    strbuf_printf(&name, "%.*s %.*s %u", SPAN_ARG(user), SPAN_ARG(salt_text), iterations);
    struct load_keys_entry *entry = hashmap_find(&keys->entries, strbuf_span(&name));
    if (entry)
        return entry;
    uint8_t salted[LOAD_KEYS_SIZE];
    entry = mem_zeroed(1, sizeof(*entry));
    pbkdf2_derive(PBKDF2_SHA_256, password, salt, iterations, salted);
    scram_verifier_hmac(SCRAM_VERIFIER_SHA_256, salted, SPAN("Client Key"), entry->client_key);
    scram_verifier_hmac(SCRAM_VERIFIER_SHA_256, salted, SPAN("Server Key"), entry->server_key);
    scram_verifier_hash(SCRAM_VERIFIER_SHA_256, span_of(entry->client_key, LOAD_KEYS_SIZE),
                        entry->stored_key);
    (void)hashmap_set(&keys->entries, strbuf_span(&name), entry);
    keys->derived++;
    return entry;
}

/* The value of an attribute of a SCRAM message. */
static struct span keys_attribute(struct span message, char name)
{
    while (message.size > 2) {
        const struct span field = span_first(message, span_index(message, ','));
        if (field.size > 2 && field.ptr[0] == name && field.ptr[1] == '=')
            return span_from(field, 2);
        message = span_from(message, field.size + 1);
    }
    return SPAN_NONE;
}

static uint32_t keys_number(struct span digits)
{
    uint32_t number = 0;
    for (size_t i = 0; i < digits.size; i++) {
        if (digits.ptr[i] < '0' || digits.ptr[i] > '9' || number > LOAD_KEYS_ITERATIONS_MAX)
            return 0;
        number = number * 10 + (uint32_t)(digits.ptr[i] - '0');
    }
    return number <= LOAD_KEYS_ITERATIONS_MAX ? number : 0;
}

int load_keys_answer(struct load_keys *keys, struct span user, struct span password,
                     struct span nonce, struct span server_first, struct strbuf *ret_final,
                     struct strbuf *ret_signature)
{
    CLEANUP(strbuf_done) struct strbuf salt = {0}, message = {0}, bare = {0};
    const struct span joint = keys_attribute(server_first, 'r');
    const struct span salt_text = keys_attribute(server_first, 's');
    const uint32_t iterations = keys_number(keys_attribute(server_first, 'i'));
    if (span_is_none(joint) || !span_has_prefix(joint, nonce) || iterations == 0 ||
        span_is_none(salt_text) || base64_decode(&salt, salt_text) != 0 ||
        salt.size > PBKDF2_SALT_MAX)
        return ERR_PROTOCOL;
    const struct load_keys_entry *entry =
        keys_entry(keys, user, password, strbuf_span(&salt), salt_text, iterations);
    strbuf_printf(&bare, "c=biws,r=%.*s", SPAN_ARG(joint)); /* biws: no channel binding */
    strbuf_printf(&message, "n=%.*s,r=%.*s,%.*s,%s", SPAN_ARG(user), SPAN_ARG(nonce),
                  SPAN_ARG(server_first), bare.data);

    uint8_t proof[LOAD_KEYS_SIZE], signature[LOAD_KEYS_SIZE];
    scram_verifier_hmac(SCRAM_VERIFIER_SHA_256, entry->stored_key, strbuf_span(&message),
                        proof);
    scram_verifier_hmac(SCRAM_VERIFIER_SHA_256, entry->server_key, strbuf_span(&message),
                        signature);
    for (size_t i = 0; i < LOAD_KEYS_SIZE; i++)
        proof[i] ^= entry->client_key[i];
    strbuf_add(ret_final, strbuf_span(&bare));
    strbuf_add_text(ret_final, ",p=");
    base64_encode(ret_final, span_of(proof, LOAD_KEYS_SIZE));
    base64_encode(ret_signature, span_of(signature, LOAD_KEYS_SIZE));
    return 0;
}
