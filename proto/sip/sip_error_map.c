/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_error_map.h"

#include <stddef.h>
#include <string.h>

#include "base/util/macros.h"

static const struct {
    unsigned status;
    const char *condition;
} sip_error_map_rows[] = {
    {400, "bad-request"},
    {401, "not-authorized"},
    {403, "forbidden"},
    {403, "blocked"},
    {403, "walled"},
    {404, "item-not-found"},
    {404, "remote-server-not-found"},
    {405, "feature-not-implemented"},
    {406, "not-acceptable"},
    {407, "registration-required"},
    {504, "remote-server-timeout"}, /* RFC 4320 forbids sending 408 */
    {410, "gone"},
    {413, "policy-violation"},
    {480, "recipient-unavailable"},
    {480, "service-unavailable"}, /* 503 would take the whole server out of service */
    {480, "not-moved"},
    {491, "unexpected-request"},
    {500, "internal-server-error"},
    {500, "resource-constraint"},
};
enum { SIP_ERROR_MAP_ROWS = COUNT_OF(sip_error_map_rows) };

unsigned sip_error_map_status(const char *condition)
{
    for (size_t i = 0; i < SIP_ERROR_MAP_ROWS; i++)
        if (strcmp(sip_error_map_rows[i].condition, condition) == 0)
            return sip_error_map_rows[i].status;
    return 500;
}
