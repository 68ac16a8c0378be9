/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sso/login_rule.h"

#include "base/util/word_list.h"

static bool rule_has_words(const char *list)
{
    struct span rest = span_text(list);
    return word_list_next(&rest).size > 0;
}

static bool rule_has_method(const char *required, const char *methods)
{
    struct span rest = span_text(methods);
    for (struct span method; (method = word_list_next(&rest)).size > 0;)
        if (word_list_has(required, method))
            return true;
    return false;
}

bool login_rule_is_set(const struct login_rule *rule)
{
    return rule->age_max_s || rule_has_words(rule->acr) || rule_has_words(rule->amr);
}

enum login_rule_result login_rule_check(const struct login_rule *rule,
                                        const struct jwt_login *login, uint64_t now_s)
{
    if (rule_has_words(rule->acr) && !word_list_has(rule->acr, span_text(login->acr)))
        return LOGIN_RULE_WRONG_ACR;
    if (rule_has_words(rule->amr) && !rule_has_method(rule->amr, login->amr))
        return LOGIN_RULE_WRONG_AMR;
    if (rule->age_max_s == 0)
        return LOGIN_RULE_MET;
    if (login->time_s == 0 || login->is_time_assumed)
        return LOGIN_RULE_NO_TIME;
    return now_s > login->time_s + rule->age_max_s ? LOGIN_RULE_TOO_OLD : LOGIN_RULE_MET;
}

const char *login_rule_text(enum login_rule_result result)
{
    static const char *const texts[] = {
        [LOGIN_RULE_MET] = "",
        [LOGIN_RULE_WRONG_ACR] =
            "The login lacks the required authentication context (oauth.required_acr)",
        [LOGIN_RULE_WRONG_AMR] =
            "The login lacks the required authentication method (oauth.required_amr)",
        [LOGIN_RULE_NO_TIME] = "The time of the login is not stated (oauth.login_age_max)",
        [LOGIN_RULE_TOO_OLD] = "The login is too old (oauth.login_age_max)",
    };
    return texts[result];
}
