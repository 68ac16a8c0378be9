/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_error_map.h"

#include <stddef.h>
#include <string.h>

#include "base/util/macros.h"

/* In each direction the first matching row wins. */
static const struct {
    unsigned status;
    const char *condition;
} sip_error_map_rows[] = {
    {400, "bad-request"},
    {401, "not-authorized"},
    {403, "forbidden"},
    {403, "blocked"},
    {404, "item-not-found"},
    {404, "remote-server-not-found"},
    {405, "feature-not-implemented"},
    {406, "not-acceptable"},
    {407, "registration-required"},
    {504, "remote-server-timeout"}, /* RFC 4320 forbids sending 408 */
    {408, "remote-server-timeout"},
    {410, "gone"},
    {413, "policy-violation"},
    {414, "policy-violation"},
    {415, "not-acceptable"},
    {420, "feature-not-implemented"},
    {480, "recipient-unavailable"},
    {480, "service-unavailable"}, /* 503 would take the whole server out of service */
    {484, "item-not-found"},
    {485, "item-not-found"},
    {486, "recipient-unavailable"},
    {488, "not-acceptable"},
    {491, "unexpected-request"},
    {500, "internal-server-error"},
    {500, "resource-constraint"},
    {501, "feature-not-implemented"},
    {502, "remote-server-not-found"},
    {513, "policy-violation"},
    {600, "recipient-unavailable"},
    {603, "recipient-unavailable"},
    {604, "item-not-found"},
    {606, "not-acceptable"},
};
enum { SIP_ERROR_MAP_ROWS = COUNT_OF(sip_error_map_rows) };

const char *sip_error_map_condition(unsigned status)
{
    for (size_t i = 0; i < SIP_ERROR_MAP_ROWS; i++)
        if (sip_error_map_rows[i].status == status)
            return sip_error_map_rows[i].condition;
    if (status < 500)
        return status < 400 ? "redirect" : "bad-request";
    return status < 600 ? "internal-server-error" : "recipient-unavailable";
}

unsigned sip_error_map_status(const char *condition)
{
    for (size_t i = 0; i < SIP_ERROR_MAP_ROWS; i++)
        if (strcmp(sip_error_map_rows[i].condition, condition) == 0)
            return sip_error_map_rows[i].status;
    return 500;
}
