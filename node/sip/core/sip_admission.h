/* SPDX-License-Identifier: Apache-2.0 */
/* Decides who sent a request: a trusted peer (phone_admission.h), or a user with a TLS
 * certificate or a digest. A user's From must name that user.
 *
 * A nonce is valid on every node for five minutes, from the IP address that it was given to.
 * Each node refuses a nonce count that it has seen. Wrong passwords are throttled like those of
 * other logins, but only with a valid nonce, so a forged source address cannot lock anyone out.
 */
#pragma once

#include "node/sip/core/sip_incoming.h"

struct sip_admission *sip_admission_new(struct sip_context *context);
void sip_admission_free(struct sip_admission *admission);

/* Fills in the request's identity. admit: flags of enum sip_context_admit. If the sender
 * matches none of them, replies with a challenge or an error and returns false. */
bool sip_admission_check(struct sip_admission *admission, struct sip_incoming *request,
                         unsigned admit);

/* Whether the source of an earlier request is still a trusted peer. If its TLS connection has
 * closed, only its address counts. */
bool sip_admission_still_trusts(const struct sip_context *context,
                                const struct sip_hop *source);

/* Whether that may have changed since the call that stored *version, which is 0 at first. */
bool sip_admission_poll_trust(const struct sip_context *context, uint64_t *version);
