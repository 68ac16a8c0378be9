/* SPDX-License-Identifier: Apache-2.0 */
/* What an operator requires of a login, and whether a login shows it. Pure. */
#pragma once

#include "proto/auth/jwt/jwt_token.h"

struct login_rule {
    const char *acr, *amr; /* separated by spaces; one of each is needed; "": none */
    uint64_t age_max_s;    /* 0: no limit */
};

enum login_rule_result {
    LOGIN_RULE_MET,
    LOGIN_RULE_WRONG_ACR,
    LOGIN_RULE_WRONG_AMR,
    LOGIN_RULE_NO_TIME,
    LOGIN_RULE_TOO_OLD,
};

bool login_rule_is_set(const struct login_rule *rule);

enum login_rule_result login_rule_check(const struct login_rule *rule,
                                        const struct jwt_login *login, uint64_t now_s);

/* A constant sentence that names the setting; "" for LOGIN_RULE_MET. */
const char *login_rule_text(enum login_rule_result result);
