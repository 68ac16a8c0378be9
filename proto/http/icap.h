/* SPDX-License-Identifier: Apache-2.0 */
/* The client's side of one ICAP exchange (RFC 3507): OPTIONS, or the scan of a file by RESPMOD.
 *
 * A file is clean only if the server answers 204, or returns it unchanged. A server may begin
 * to return a large file before it has scanned it, and then just cut it short. Threats are
 * named in the headers of draft-stecher-icap-subid. Pure. */
#pragma once

#include <openssl/types.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "proto/http/url_place.h"

enum { ICAP_PORT = 1344, ICAP_HEAD_MAX = 32 * 1024, ICAP_REASON_SIZE = 128 };

enum icap_verdict {
    ICAP_PENDING,
    ICAP_CLEAN, /* of OPTIONS: the service offers RESPMOD */
    ICAP_THREAT,
    ICAP_UNREADABLE, /* encrypted, or beyond a limit of the scanner */
    ICAP_FAILED,
};

/* Zeroed is empty. Only the first two members are public. */
struct icap {
    enum icap_verdict verdict;
    char reason[ICAP_REASON_SIZE]; /* printable ASCII: the threat, or what has failed */

    bool is_options;
    uint64_t size, sent, returned; /* bytes of the file */
    EVP_MD_CTX *sent_digest, *returned_digest;
    struct strbuf head; /* the ICAP headers, and then the encapsulated ones */
    size_t body_at;     /* in `head`; 0: the ICAP headers are incomplete */
    size_t response_at;
    void *chunks; /* the parser of the returned file */
};

/* Parses icap://HOST[:PORT]/SERVICE. */
bool icap_parse_url(struct span text, struct url_place *ret_place);

/* Each appends a request. That of a scan continues with icap_write_body(). name: the last
 * segment of the file's URL. */
void icap_write_options(struct icap *x, const struct url_place *service, struct strbuf *out);
void icap_write_scan(struct icap *x, const struct url_place *service, struct span name,
                     uint64_t size, struct strbuf *out);
/* Appends the next bytes of the file, and after the last ones the end of the request. */
void icap_write_body(struct icap *x, struct span bytes, struct strbuf *out);

/* Takes bytes of the response, and returns the verdict. That changes only once. */
enum icap_verdict icap_read(struct icap *x, struct span bytes);

/* Sets the verdict, unless there is one. */
void icap_decide(struct icap *x, enum icap_verdict verdict, struct span reason);

void icap_done(struct icap *x);
