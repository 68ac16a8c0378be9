/* SPDX-License-Identifier: Apache-2.0 */
/* One user's calendar: its record, when it is polled, and its publication.
 *
 * A publication expires when the meeting ends or the calendar becomes stale, whichever is
 * first, so it ends in time even if no node can withdraw it. */
#pragma once

#include "node/calendar/calendar_context.h"
#include "presenced/live/v1/calendar_record.pb-c.h"

struct calendar_user_status {
    Live__CalendarRecord *record; /* NULL if none matches the user's server and mailbox */
    enum calendar_state state;
    int64_t until_s; /* the end of the meeting or absence, or the start of the next one; or 0 */
    int64_t stale_s; /* when the record becomes stale */
    int64_t due_s;   /* time of the next poll */
};

extern const char *const calendar_user_state_names[CALENDAR_STATES];

int64_t calendar_user_now_s(void);

/* Finds or adds the user. A new one has no source. */
struct calendar_user *calendar_user_get(struct calendar_context *context, const char *address);
/* Frees the user, who must not be queued or publishing, but leaves the entry in the map. */
void calendar_user_free(struct calendar_user *user);

struct calendar_user_status calendar_user_status(const struct calendar_user *user);
void calendar_user_status_done(struct calendar_user_status *status);

/* Queues a due poll, brings the publication up to date and sets the timer. */
void calendar_user_update(struct calendar_user *user);

/* The user's server has an error for the mailbox. Returns true if the domain's other server is
 * polled next, and nothing is to be stored yet. */
bool calendar_user_try_other(struct calendar_user *user, const char *error);
/* The same for a failed request, if the mailbox has never been read. */
bool calendar_user_divert(struct calendar_user *user, const char *error);

/* Stores the result of a poll, or with NULL an error, which keeps the earlier periods. */
void calendar_user_store(struct calendar_user *user, const struct freebusy_mailbox *result,
                         const char *error, int64_t due_s);
