/* SPDX-License-Identifier: Apache-2.0 */
/* Message Archive Management (XEP-0313, urn:xmpp:mam:2 with #extended; XEP-0059) for the user's
 * own archive and for room archives that the user may read (muc_iq.h).
 *
 * A message id has the log index of its commit (read_archive_id.h), and is its stanza-id too. A
 * client coming from another node may send an id that this node has not applied yet; the page
 * would have a gap, so the request fails with a `wait` error. An id that is not in this archive
 * gives item-not-found.
 *
 * A page ends early at MAM_PAGE_BYTES and is then marked incomplete. A query with words or a
 * sender goes to mam_search.h.
 *
 * IQ handlers (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct strbuf;
struct xml_node;
struct xmpp_session;
struct xmpp_iq;

enum {
    IQ_MAM_COUNT_MAX = 1000,           /* a page reports the set's size up to this */
    IQ_MAM_COUNT_ASKED_MAX = 10 * 1000 /* the same for a count query (max = 0) */
};

/* `<query/>`: get returns the form, set a page. A query not limited to one contact or to
 * specific ids counts as catching up: see session_archive_queried(). */
void iq_mam_query(struct xmpp_iq *iq, const struct xml_node *payload);

/* `<metadata/>`: the first and last message. */
void iq_mam_metadata(struct xmpp_iq *iq, const struct xml_node *payload);

/* Appends the metadata as XML for a Bind 2 response (XEP-0386); nothing if the archive cannot
 * be read. */
void iq_mam_describe(const struct xmpp_session *f, struct strbuf *out);
