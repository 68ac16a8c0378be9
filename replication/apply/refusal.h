/* SPDX-License-Identifier: Apache-2.0 */
/* Why a command, a message or the move of a user was refused.
 *
 * Results, rows and peers' items carry a refusal as text, so a text never changes. A newer node
 * or peer may send a text that this version does not know. Code that only passes a reason on
 * therefore keeps it as text. Pure; threads: any. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

#define REFUSALS(X)                                                                            \
    X(REFUSAL_ALREADY_APPLIED, "already-applied")                                              \
    X(REFUSAL_BANNED, "banned")                                                                \
    X(REFUSAL_BEING_MERGED, "being-merged")                                                    \
    X(REFUSAL_BLOCKED, "blocked")                                                              \
    X(REFUSAL_BLOCKED_BY_SENDER, "blocked-by-sender")                                          \
    X(REFUSAL_CANCELLED, "cancelled")                                                          \
    X(REFUSAL_CLOSED_NODE, "closed-node")                                                      \
    X(REFUSAL_CLUSTER_FULL, "cluster-full")                                                    \
    X(REFUSAL_CONFLICT, "conflict")                                                            \
    X(REFUSAL_CREDENTIALS_CHANGED, "credentials-changed")                                      \
    X(REFUSAL_DISABLED, "disabled")                                                            \
    X(REFUSAL_DUPLICATE, "duplicate")                                                          \
    X(REFUSAL_EXPIRED, "expired")                                                              \
    X(REFUSAL_FORBIDDEN, "forbidden")                                                          \
    X(REFUSAL_FULL, "full")                                                                    \
    X(REFUSAL_GONE, "gone")                                                                    \
    X(REFUSAL_GUEST, "guest")                                                                  \
    X(REFUSAL_HANDED_OVER, "handed-over")                                                      \
    X(REFUSAL_HAS_DOMAIN, "has-domain")                                                        \
    X(REFUSAL_HELD, "held")                                                                    \
    X(REFUSAL_HOMED_AT_PEER, "homed-at-peer")                                                  \
    X(REFUSAL_HOST_UNREACHABLE, "host-unreachable")                                            \
    X(REFUSAL_INTERRUPTED, "interrupted")                                                      \
    X(REFUSAL_INVALID, "invalid")                                                              \
    X(REFUSAL_IS_DOMAIN, "is-domain")                                                          \
    X(REFUSAL_ITEM_NOT_FOUND, "item-not-found")                                                \
    X(REFUSAL_LAST_NODE, "last-node")                                                          \
    X(REFUSAL_LAST_OWNER, "last-owner")                                                        \
    X(REFUSAL_LIST_FULL, "list-full")                                                          \
    X(REFUSAL_LOCKED, "locked")                                                                \
    X(REFUSAL_MEMBER_BY_TEAM, "member-by-team")                                                \
    X(REFUSAL_MEMBER_REMOVED, "member-removed")                                                \
    X(REFUSAL_MEMBERS_ONLY, "members-only")                                                    \
    X(REFUSAL_MOVING, "moving")                                                                \
    X(REFUSAL_NAME_REMOVED, "name-removed")                                                    \
    X(REFUSAL_NAME_TAKEN, "name-taken")                                                        \
    X(REFUSAL_NEWER_SESSION, "newer-session")                                                  \
    X(REFUSAL_NICK_CONFLICT, "nick-conflict")                                                  \
    X(REFUSAL_NO_SUCH_MESSAGE, "no-such-message")                                              \
    X(REFUSAL_NO_SUCH_OCCUPANT, "no-such-occupant")                                            \
    X(REFUSAL_NO_SUCH_ROOM, "no-such-room")                                                    \
    X(REFUSAL_NO_SUCH_SESSION, "no-such-session")                                              \
    X(REFUSAL_NO_SUCH_TEAM, "no-such-team")                                                    \
    X(REFUSAL_NO_SUCH_USER, "no-such-user")                                                    \
    X(REFUSAL_NO_VOICE, "no-voice")                                                            \
    X(REFUSAL_NODE_KNOWN, "node-known")                                                        \
    X(REFUSAL_NODE_REMOVED, "node-removed")                                                    \
    X(REFUSAL_NODE_RUNNING, "node-running")                                                    \
    X(REFUSAL_NODE_TAKEN, "node-taken")                                                        \
    X(REFUSAL_NODE_UNKNOWN, "node-unknown")                                                    \
    X(REFUSAL_NOT_ALLOWED, "not-allowed")                                                      \
    X(REFUSAL_NOT_HOME, "not-home")                                                            \
    X(REFUSAL_NOT_MEMBER, "not-member")                                                        \
    X(REFUSAL_NOT_MOVED, "not-moved")                                                          \
    X(REFUSAL_NOT_MOVING, "not-moving")                                                        \
    X(REFUSAL_NOT_OCCUPANT, "not-occupant")                                                    \
    X(REFUSAL_NOT_RECOVERABLE, "not-recoverable")                                              \
    X(REFUSAL_NOT_SUBSCRIBED, "not-subscribed")                                                \
    X(REFUSAL_OFFLINE, "offline")                                                              \
    X(REFUSAL_OTHER_AUTHORITY, "other-authority")                                              \
    X(REFUSAL_OTHER_VALUE, "other-value")                                                      \
    X(REFUSAL_OTHER_VERSION, "other-version")                                                  \
    X(REFUSAL_OVER_QUOTA, "over-quota")                                                        \
    X(REFUSAL_PASSWORD, "password")                                                            \
    X(REFUSAL_PRECONDITION, "precondition")                                                    \
    X(REFUSAL_QUEUE_FULL, "queue-full")                                                        \
    X(REFUSAL_RECOVERED, "recovered")                                                          \
    X(REFUSAL_REMOTE_SERVER_NOT_FOUND, "remote-server-not-found")                              \
    X(REFUSAL_REMOTE_SERVER_TIMEOUT, "remote-server-timeout")                                  \
    X(REFUSAL_REMOVING, "removing")                                                            \
    X(REFUSAL_REPLACED, "replaced")                                                            \
    X(REFUSAL_REPLACING, "replacing")                                                          \
    X(REFUSAL_REPLAYED, "replayed")                                                            \
    X(REFUSAL_RETAINED, "retained")                                                            \
    X(REFUSAL_SELF, "self")                                                                    \
    X(REFUSAL_SERVICE_UNAVAILABLE, "service-unavailable")                                      \
    X(REFUSAL_TEAM_ROLE, "team-role")                                                          \
    X(REFUSAL_TIME_UNCONFIRMED, "time-unconfirmed")                                            \
    X(REFUSAL_TOKEN_EXPIRED, "token-expired")                                                  \
    X(REFUSAL_TOKEN_UNKNOWN, "token-unknown")                                                  \
    X(REFUSAL_TOKEN_USED, "token-used")                                                        \
    X(REFUSAL_TOO_LARGE, "too-large")                                                          \
    X(REFUSAL_TOO_MANY_AFFILIATIONS, "too-many-affiliations")                                  \
    X(REFUSAL_TOO_MANY_GROUPS, "too-many-groups")                                              \
    X(REFUSAL_TOO_MANY_GUESTS, "too-many-guests")                                              \
    X(REFUSAL_TOO_MANY_INVITATIONS, "too-many-invitations")                                    \
    X(REFUSAL_TOO_MANY_MEMBERS, "too-many-members")                                            \
    X(REFUSAL_TOO_MANY_NODES, "too-many-nodes")                                                \
    X(REFUSAL_TOO_MANY_CROSSINGS, "too-many-crossings")                                        \
    X(REFUSAL_TOO_MANY_PEERS, "too-many-peers")                                                \
    X(REFUSAL_TOO_MANY_ROOMS, "too-many-rooms")                                                \
    X(REFUSAL_TOO_MANY_ROWS, "too-many-rows")                                                  \
    X(REFUSAL_TOO_MANY_SUBSCRIPTIONS, "too-many-subscriptions")                                \
    X(REFUSAL_TOO_MANY_TEAMS, "too-many-teams")                                                \
    X(REFUSAL_TOO_MANY_TOKENS, "too-many-tokens")                                              \
    X(REFUSAL_TOO_MANY_WALLS, "too-many-walls")                                                \
    X(REFUSAL_TOO_OLD, "too-old")                                                              \
    X(REFUSAL_USER_IS_MOVING, "user-is-moving")                                                \
    X(REFUSAL_WALL_EXEMPTION, "wall-exemption")                                                \
    X(REFUSAL_WALL_LEAVER, "wall-leaver")                                                      \
    X(REFUSAL_WALLED, "walled")                                                                \
    X(REFUSAL_WRONG_DOMAIN, "wrong-domain")

#define REFUSAL_CONSTANT(name, text) name,
enum refusal {
    REFUSAL_NONE,    /* the empty text */
    REFUSAL_UNKNOWN, /* any text that is not listed */
    REFUSALS(REFUSAL_CONSTANT)
};

/* A static string; empty for REFUSAL_NONE and REFUSAL_UNKNOWN. */
const char *refusal_text(enum refusal refusal);
enum refusal refusal_parse(const char *text);

/* The reason of a result, whatever its outcome. */
static inline enum refusal refusal_of(const Store__Result *result)
{
    return refusal_parse(result->reason);
}
