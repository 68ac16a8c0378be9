/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a setting of an LDAP directory. Any bytes as a user ID: escaped, they form
 * exactly one equality filter. */
#include <assert.h>
#include <stdint.h>

#include "base/util/cleanup.h"
#include "cluster/services/ldap/ldap_schedule.h"
#include "cluster/services/ldap/ldap_schema.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const char *text = arena_copy(&arena, span_of(bytes, size)).ptr;
    (void)ldap_conn_uri_fault(text);
    (void)ldap_conn_dn_fault(text);
    (void)ldap_conn_filter_fault(text);
    (void)ldap_schema_mapping_fault(text);
    uint64_t us = 0;
    if (ldap_schedule_read_time(text, &us))
        assert(ldap_schedule_write_time(us, &arena)[0]);

    CLEANUP(strbuf_done) struct strbuf filter = {0};
    strbuf_add_text(&filter, "(uid=");
    ldap_conn_escape(&filter, span_of(bytes, size));
    assert(!strpbrk(filter.data + 1, "()*") && strlen(filter.data) == filter.size);
    strbuf_add_text(&filter, ")");
    assert(!ldap_conn_filter_fault(filter.data));
    return 0;
}
