/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_nick.h"

#include "base/util/cleanup.h"
#include "base/util/lookalike.h"
#include "proto/auth/guest_name.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_server_message.h"
#include "replication/raft/level.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_guest.h"

static bool nick_is_imitation(struct apply *a, const char *nick)
{
    CLEANUP(strbuf_done) struct strbuf folded = {0}, domain = {0}, mark = {0};

    lookalike_fold(span_text(nick), &folded);
    lookalike_fold(apply_default_domain(a), &domain);
    lookalike_fold(SPAN(APPLY_SERVER_MESSAGE_MARK), &mark);
    return strcmp(folded.data, domain.data) == 0 || strstr(folded.data, mark.data);
}

bool apply_nick_is_servers(struct apply *a, const char *nick)
{
    if (span_is(apply_default_domain(a), nick) && apply_has_level(a, LEVEL_SERVER_MESSAGES))
        return true;
    if (strcasestr(nick, strchr(APPLY_SERVER_MESSAGE_MARK, '(')) &&
        apply_has_level(a, LEVEL_WEBHOOKS))
        return true;
    return nick_is_imitation(a, nick) && apply_has_level(a, LEVEL_LOOKALIKE_NICKS);
}

bool apply_nick_imitates_guest(struct apply *a, const char *nick, struct span address)
{
    CLEANUP(strbuf_done) struct strbuf folded = {0}, mark = {0};

    lookalike_fold(span_text(nick), &folded);
    lookalike_fold(SPAN(GUEST_NAME_MARK), &mark);
    return span_has_suffix(strbuf_span(&folded), strbuf_span(&mark)) &&
           apply_has_level(a, LEVEL_GUESTS) && !read_guest_is(a->view, address);
}
