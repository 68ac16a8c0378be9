/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_dialog.h"

#include "base/util/decimal.h"
#include "node/sip/core/sip_record.h"
#include "proto/sip/sip_text.h"

enum {
    RATE_DECIMALS = 10,
    RATE_INTERVAL_MAX_MS = 86400000,
    RATE_PERIODIC_MIN_MS = 1000, /* a higher min-rate is lowered to this */
};

#define DIALOG_FIELD(type, name) {SIP_RECORD_##type, offsetof(struct sip_dialog, name)}

static const struct sip_record_field dialog_fields[] = {
    DIALOG_FIELD(NUMBER, package),
    DIALOG_FIELD(NUMBER, flags),
    DIALOG_FIELD(NUMBER, reserved_cseq),
    DIALOG_FIELD(NUMBER, remote_cseq),
    DIALOG_FIELD(NUMBER, min_interval_ms),
    DIALOG_FIELD(NUMBER, max_interval_ms),
    DIALOG_FIELD(HOP, flow),
    DIALOG_FIELD(TEXT, call_id),
    DIALOG_FIELD(TEXT, remote_tag),
    DIALOG_FIELD(TEXT, local_uri),
    DIALOG_FIELD(TEXT, remote_uri),
    DIALOG_FIELD(TEXT, target),
    DIALOG_FIELD(TEXT, route),
    DIALOG_FIELD(TEXT, event_id),
    DIALOG_FIELD(TEXT, session_id),
    DIALOG_FIELD(TEXT, subscriber),
    DIALOG_FIELD(TEXT, presentity),
    DIALOG_FIELD(TEXT, members),
    DIALOG_FIELD(WIDE, stamp.credentials_index),
    DIALOG_FIELD(WIDE, stamp.login_ms),
    DIALOG_FIELD(WIDE, stamp.device_password),
    DIALOG_FIELD(WIDE, stamp.device_index),
    {SIP_RECORD_END, 0},
};

void sip_dialog_pack(const struct sip_dialog *dialog, struct strbuf *out)
{
    sip_record_pack(dialog_fields, dialog, out);
}

void sip_dialog_unpack(struct span bytes, struct sip_dialog *ret_dialog)
{
    sip_record_unpack(dialog_fields, bytes, ret_dialog);
}

/* A rate has one or two digits and up to ten decimals, and is not zero (RFC 6446, 9.2). */
static bool rate_read_interval(struct span text, uint32_t *ret_ms)
{
    const struct span whole = span_first(text, span_index(text, '.'));
    uint64_t rate = 0, decimals = 0;
    *ret_ms = 0;
    if (!text.ptr)
        return true;
    const struct span fraction = span_from(text, whole.size + 1);
    if (whole.size > 2 || fraction.size > RATE_DECIMALS || decimal_u64(whole, &rate) < 0 ||
        (whole.size < text.size && decimal_u64(fraction, &decimals) < 0))
        return false;
    uint64_t thousand = 1000;
    for (size_t i = 0; i < fraction.size; i++) {
        rate *= 10;
        thousand *= 10;
    }
    rate += decimals;
    if (rate == 0)
        return false;
    *ret_ms = thousand / rate < RATE_INTERVAL_MAX_MS ? (uint32_t)(thousand / rate)
                                                     : RATE_INTERVAL_MAX_MS;
    return true;
}

bool sip_dialog_read_rates(struct sip_dialog *dialog, struct span event)
{
    uint32_t min_ms = 0, max_ms = 0;
    if (!rate_read_interval(sip_text_param(event, "max-rate"), &min_ms) ||
        !rate_read_interval(sip_text_param(event, "min-rate"), &max_ms))
        return false;
    const uint32_t least_ms = MAX(min_ms, RATE_PERIODIC_MIN_MS);
    dialog->min_interval_ms = min_ms;
    dialog->max_interval_ms = max_ms && max_ms < least_ms ? least_ms : max_ms;
    return true;
}

static void rate_add(struct strbuf *out, const char *name, uint64_t interval_ms,
                     uint64_t least_ms)
{
    if (interval_ms == 0)
        return;
    if (interval_ms < least_ms)
        interval_ms = least_ms;
    const double rate = 1000.0 / (double)interval_ms;
    strbuf_printf(out, ";%s=%.6f", name, MIN(rate, 99));
    while (out->data[out->size - 1] == '0')
        out->size--;
    out->size -= out->data[out->size - 1] == '.';
}

void sip_dialog_add_rates(const struct sip_dialog *dialog, uint64_t least_ms,
                          struct strbuf *out)
{
    rate_add(out, "max-rate", dialog->min_interval_ms, least_ms);
    rate_add(out, "min-rate", dialog->max_interval_ms, least_ms);
}
