/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_upload.h"

#include "replication/apply/apply.h"
#include "replication/apply/compliance/apply_compliance.h"

#define UPLOAD_DAY_US (UINT64_C(86400) * 1000000)

void apply_upload_grant(struct apply *a, const Store__UploadGrant *c)
{
    const struct span user = span_text(c->user);
    const uint64_t day = a->stamp_us / UPLOAD_DAY_US;
    const uint64_t size = MAX(c->size, APPLY_UPLOAD_SIZE_MIN);

    if (!apply_is_requester(a, user))
        return;
    if (!apply_has_user(a, user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    Store__CountersRow *counters = apply_counters(a, user);
    const uint64_t former = counters->upload_day == day ? counters->upload_size : 0;
    if (former > c->day_max || size > c->day_max - former) {
        apply_refuse(a, "over-quota");
        return;
    }
    counters->upload_day = day;
    counters->upload_size = former + size;
    apply_counters_put(a, user, counters);
    apply_compliance_upload(a, c);
}
