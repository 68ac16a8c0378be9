/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/compliance/apply_transient.h"

#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_dedupe.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/compliance/apply_compliance.h"
#include "replication/apply/compliance/apply_wall.h"

void apply_transient_put(struct apply *a, const Store__MessagePut *c)
{
    const struct span from = span_text(c->from), recipient = address_bare_of(span_text(c->to));

    if (!apply_message_is_new(a, c))
        return;
    if (apply_wall_message_refusal(a, c)) {
        apply_refuse(a, REFUSAL_WALLED);
        return;
    }
    if ((a->peer || apply_is_local(a, recipient)) && !apply_has_user(a, recipient)) {
        apply_refuse(a, REFUSAL_NO_SUCH_USER);
        return;
    }
    if (!span_equal(address_bare_of(from), recipient) &&
        apply_is_blocked(a, span_text(c->to), READ_PRIVACY_MESSAGE, from)) {
        apply_refuse(a, REFUSAL_BLOCKED);
        return;
    }
    apply_compliance_message(a, c);
    apply_dedupe_remember(a, c);
}
