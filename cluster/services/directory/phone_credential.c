/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/phone_credential.h"

#include <openssl/evp.h>

#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "proto/auth/address.h"

/* EndUser.sip_digests has one line for each user name: both hashes, then the name. */
enum { DIGEST_MD5_DIGITS = 32, DIGEST_SHA256_DIGITS = 64 };
enum { DIGESTS_SIZE_MAX = 8192 }; /* the field's limit */
enum { DIGEST_NAME_AT = DIGEST_MD5_DIGITS + DIGEST_SHA256_DIGITS };

static void digests_add_hash(struct strbuf *out, const EVP_MD *algorithm, struct span a1)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    char digits[2 * EVP_MAX_MD_SIZE];
    unsigned size = 0;

    if (EVP_Digest(a1.ptr, a1.size, hash, &size, algorithm, NULL) != 1) {
        size = (unsigned)EVP_MD_get_size(algorithm); /* FIPS mode has no MD5 */
        entropy_fill(hash, size);
    }
    strbuf_add(out, hex_write(span_of(hash, size), digits));
}

static void digests_add_name(struct strbuf *out, const Admin__EndUser *user,
                             struct span username)
{
    CLEANUP(strbuf_wipe) struct strbuf a1 = {0};

    strbuf_printf(&a1, "%.*s:%.*s:%s", SPAN_ARG(username),
                  SPAN_ARG(address_domain_of(span_text(user->address))), user->sip_password);
    digests_add_hash(out, EVP_md5(), strbuf_span(&a1));
    digests_add_hash(out, EVP_sha256(), strbuf_span(&a1));
    strbuf_printf(out, "%.*s\n", SPAN_ARG(username));
}

void phone_credential_set(Admin__EndUser *user, struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf digests = {0};
    const struct span address = span_text(user->address);
    const struct span local = span_first(address, span_index(address, '@'));

    digests_add_name(&digests, user, local);
    digests_add_name(&digests, user, address);
    if (!span_is(local, user->name) && !span_is(address, user->name))
        digests_add_name(&digests, user, span_text(user->name));
    const char *const others[] = {user->directory_uri, user->user_principal_name, user->mail};
    for (size_t i = 0; i < COUNT_OF(others); i++)
        if (strchr(others[i], '@') && !span_is(address, others[i]) &&
            digests.size + DIGEST_NAME_AT + strlen(others[i]) < DIGESTS_SIZE_MAX)
            digests_add_name(&digests, user, span_text(others[i]));
    user->sip_digests = arena_text(arena, strbuf_span(&digests));
    user->has_sip_password = true;
    object_value_clear(user, "sip_password");
}

bool phone_credential_stage(struct object_edit *edit)
{
    Admin__EndUser *user = edit->object;

    if (user->sip_password[0])
        phone_credential_set(user, edit->arena);
    if (!user->has_sip_password)
        object_value_clear(user, "sip_digests");
    return !user->has_sip_password || user->sip_digests[0] ||
           object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT,
                             "presencectl user update USER --sip-password-stdin",
                             "has_sip_password becomes true only by setting sip_password");
}

bool phone_credential_get(const Admin__EndUser *user, struct span username,
                          struct phone_credential *ret_credential)
{
    return phone_credential_find(user->sip_digests, username, ret_credential);
}

bool phone_credential_find(const char *digests, struct span username,
                           struct phone_credential *ret_credential)
{
    for (struct span rest = span_text(digests); rest.size > 0;) {
        const struct span line = span_first(rest, span_index(rest, '\n'));
        if (line.size > DIGEST_NAME_AT &&
            span_equal(span_from(line, DIGEST_NAME_AT), username)) {
            *ret_credential = (struct phone_credential){0};
            memcpy(ret_credential->md5, line.ptr, DIGEST_MD5_DIGITS);
            memcpy(ret_credential->sha256, line.ptr + DIGEST_MD5_DIGITS, DIGEST_SHA256_DIGITS);
            return true;
        }
        rest = span_from(rest, line.size + 1);
    }
    return false;
}

bool phone_credential_rename(Admin__EndUser *user, const char *former_address,
                             struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf kept = {0};
    struct phone_credential credential;

    if (!user->has_sip_password || user->sip_password[0])
        return true;
    user->has_sip_password = span_equal(address_domain_of(span_text(user->address)),
                                        address_domain_of(span_text(former_address))) &&
                             phone_credential_get(user, span_text(user->name), &credential);
    if (user->has_sip_password) {
        strbuf_printf(&kept, "%s%s%s\n", credential.md5, credential.sha256, user->name);
        user->sip_digests = arena_text(arena, strbuf_span(&kept));
    }
    return user->has_sip_password;
}
