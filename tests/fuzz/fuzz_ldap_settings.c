/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a setting of an LDAP directory. Any bytes as a user ID: escaped, they form
 * exactly one equality filter. */
#include <assert.h>
#include <stdint.h>

#include "base/util/cleanup.h"
#include "cluster/services/ldap/ldapschedule.h"
#include "cluster/services/ldap/ldapschema.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const char *text = arena_copy(&arena, span_of(bytes, size)).ptr;
    (void)ldapconn_uri_fault(text);
    (void)ldapconn_dn_fault(text);
    (void)ldapconn_filter_fault(text);
    (void)ldapschema_mapping_fault(text);
    uint64_t us = 0;
    if (ldapschedule_read_time(text, &us))
        assert(ldapschedule_write_time(us, &arena)[0]);

    CLEANUP(strbuf_done) struct strbuf filter = {0};
    strbuf_add_text(&filter, "(uid=");
    ldapconn_escape(&filter, span_of(bytes, size));
    assert(!strpbrk(filter.data + 1, "()*") && strlen(filter.data) == filter.size);
    strbuf_add_text(&filter, ")");
    assert(!ldapconn_filter_fault(filter.data));
    return 0;
}
