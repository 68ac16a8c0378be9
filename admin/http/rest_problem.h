/* SPDX-License-Identifier: Apache-2.0 */
/* Responses of the HTTP API: JSON documents, and errors as problem details (RFC 9457). */
#pragma once

#include <jansson.h>

#include "proto/http/http_msg.h"
#include "proto/rpc/rpc_status.h"

struct rest_problem {
    enum rpc_status code;
    int status;          /* 0: derived from the code */
    const char *detail;  /* one sentence */
    const char *hint;    /* may be NULL or empty */
    const char *allowed; /* for 405: the Allow header */
};

/* Returns a new reference. */
json_t *rest_problem_document(const struct rest_problem *problem);

/* Each ends the exchange. */
void rest_problem_answer(struct http_exchange *x, const struct rest_problem *problem);
/* extra: one more header field, or NULL. */
void rest_problem_answer_json(struct http_exchange *x, const json_t *document,
                              const struct http_msg_field *extra);
/* The same for a document that is already text. */
void rest_problem_answer_text(struct http_exchange *x, int status, const char *text,
                              const struct http_msg_field *extra);
