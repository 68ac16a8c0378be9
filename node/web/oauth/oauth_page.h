/* SPDX-License-Identifier: Apache-2.0 */
/* The login form of the authorization endpoint. It has no scripts and cannot be framed. */
#pragma once

#include "node/web/oauth/oauth_call.h"

struct oauth_page_field {
    const char *name, *value;
};

struct oauth_page {
    const char *client;   /* shown as the requesting application */
    const char *username; /* prefilled; may be "" */
    const char *error;    /* "": none */
    bool is_korean;
    const struct oauth_page_field *hidden;
    size_t hidden_count;
};

void oauth_page_reply(struct oauth_call *call, int status, const struct oauth_page *page);

/* A page with a message instead of the form. details may be "". */
void oauth_page_notice(struct oauth_call *call, int status, const char *title, const char *text,
                       const char *details);
