/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether the source of a SIP request is a trusted peer, which needs no digest.
 *
 * The source address must match an incoming ACL. Over TLS, the peer's certificate must also
 * name a TLS peer subject that the TLS context selects, and chain to that subject's CA. A
 * trusted peer is a presence gateway when its address or its subject is the gateway's; a
 * gateway with the transport tls is admitted only over TLS. On a telephony cluster, the
 * destinations of its SIP trunks are trusted too, by the trunk's transport and CA. Without
 * such objects nothing is admitted.
 *
 * A subject that follows a telephony cluster has that entry's CA, and stands for all its nodes.
 *
 * Host names are matched through the addresses that phone_resolver stores, so no lookup blocks.
 * Results follow the local replica at once; no quorum is needed. Single-threaded. */
#pragma once

#include <openssl/x509.h>

struct phone_admission;
struct replica;
struct sockaddr_storage;

struct phone_admission_source {
    const struct sockaddr_storage *address;
    bool is_tls;
    /* As the peer sent them; they are verified here. Either may be NULL. */
    X509 *certificate;
    STACK_OF(X509) * chain;
};

/* Texts are borrowed until the next call. */
struct phone_admission_verdict {
    bool is_trusted;
    const char *gateway; /* the name of the presence gateway; NULL for any other peer */
    const char *trunk;   /* the name of the SIP trunk that leads to the peer, or NULL */
    /* If not trusted: what is missing, for the log. A partly configured source (is_known)
     * should get 403 rather than a digest challenge, unless it has credentials. */
    const char *reason;
    bool is_known;
};

struct phone_admission *phone_admission_new(struct replica *replica);
void phone_admission_free(struct phone_admission *admission); /* accepts NULL */

struct phone_admission_verdict
phone_admission_check(struct phone_admission *admission,
                      const struct phone_admission_source *source);

/* Whether an ACL or a trunk has the address, which is all that can be known of a TLS peer
 * without its certificate. */
bool phone_admission_lists(struct phone_admission *admission,
                           const struct sockaddr_storage *address);

/* Changes whenever an administrator may have withdrawn a peer's trust. */
uint64_t phone_admission_version(const struct phone_admission *admission);
