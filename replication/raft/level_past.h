/* SPDX-License-Identifier: Apache-2.0 */
/* The command levels up to LEVEL_FLOOR (level.h), by which the store replays old entries.
 *
 * A value never changes. Only the store, and the code that changes the cluster's membership,
 * run below the floor; tidy.levels keeps these names out of all other code. */
#pragma once

enum {
    LEVEL_OBJECTS = 1,          /* configuration objects */
    LEVEL_SESSION_REFUSALS = 1, /* a resumable session's row has its last refusals */

    LEVEL_RENAMES = 2,
    LEVEL_UNIQUE_NAMES = 2, /* no name of a user is another user's address */
    LEVEL_LARGER_TEAMS = 2,
    LEVEL_ROSTER_NAMES = 2,     /* contacts' names come from the directory */
    LEVEL_WAITING_CONTACTS = 2, /* approved subscriptions wait for an account */
    LEVEL_REVOCATION_INDEX = 2,
    LEVEL_BACKUP_REFERENCES = 2,
    LEVEL_MIGRATION = 2, /* of rooms and history */
    LEVEL_COMPLIANCE = 2,
    LEVEL_RETRACTIONS = 2,
    LEVEL_SAFE_COUNTS = 2, /* from mirrors; reserved send marks */
    LEVEL_ROOM_DEFAULTS = 2,
    LEVEL_ROOM_CONFIG_CHANGES = 2, /* concurrent and empty changes are detected */
    LEVEL_ROOM_TOMBSTONES = 2,
    LEVEL_ROOM_SWEEP_STEPS = 2, /* smaller steps in deleting a room's messages */
    LEVEL_ROOM_DOMAINS = 2,     /* affiliations of domains */
    LEVEL_SERVER_MESSAGES = 2,
    LEVEL_FEDERATED_PEP = 2,
    LEVEL_PEP_WITHOUT_PAYLOADS = 2,
    LEVEL_PEER_RESTORE = 2, /* a restored cluster's queue for a peer */

    LEVEL_TIME = 3,        /* the record of the log's time */
    LEVEL_ACCOUNT_IDS = 3, /* the store records and compares them */
    LEVEL_REJOIN = 3,      /* under a new node ID */
    LEVEL_JOIN_BY_SECRET = 3,
    LEVEL_NODE_SITES = 3, /* a node's site and host name */
    LEVEL_TEAM_LINKS = 3,
    LEVEL_CONVERSATIONS = 3,
    LEVEL_IMPORTED_HISTORY = 3,
    LEVEL_LARGE_ROOMS = 3, /* hidden occupants, limits by users, archived private messages */
    LEVEL_SPOOLED_IDS = 3,
    LEVEL_FEDERATION_DIGESTS = 3, /* resent federated messages are recognized */
    LEVEL_PEER_COMPARISON = 3,
    LEVEL_PEER_BULK = 3,         /* bulk data is paced by its size */
    LEVEL_PEER_MOVES = 3,        /* a move's row has more than state, peer and reason */
    LEVEL_PEER_ROOMS = 3,        /* sequences and pending entries of shared rooms */
    LEVEL_PEER_WORDS_UNUSED = 3, /* peers' search words are no longer written */

    LEVEL_SPOOLED_TIMES = 4, /* archives find spooled messages under their own time */
    LEVEL_PARTIAL_RESTORE = 4,
    LEVEL_NAMED_EVENTS = 4,
    LEVEL_RETRACTION_STEPS = 4,
    LEVEL_KEPT_ROOMS = 4,      /* a temporary room outlasts a failed resumption */
    LEVEL_PEER_FEATURES = 4,   /* relayed stanzas, erasures, and messages recorded when sent */
    LEVEL_RUNNING_TIME = 4,    /* and the jumps of the time against it */
    LEVEL_PAIR = 4,            /* the handover of a vote, and the takeover */
    LEVEL_SWITCHED_USERS = 4,  /* disabling or enabling a user changes the version */
    LEVEL_GRACE = 4,           /* deletion in two steps */
    LEVEL_COMPONENT_ROOMS = 4, /* components use the commands of federation, and upload */
    LEVEL_WEBHOOKS = 4,
    LEVEL_PRECONDITIONS = 4,
    LEVEL_OWNERS_LEAVE = 4, /* unregistering from a room ends any affiliation */
    LEVEL_RECENT_ANNOUNCEMENTS = 4,

    LEVEL_COPY_CONTENT = 5,       /* a message is a copy only if its content is the same */
    LEVEL_GENERATIONS = 5,        /* the log has an identity */
    LEVEL_LOGIN_RULES = 5,        /* tokens show their login, and are limited to scopes */
    LEVEL_ROOM_MAKERS = 5,        /* a room forgets its creator when that user is removed */
    LEVEL_SPOOLED_RECIPIENTS = 5, /* a spooled message names the sessions that confirmed it */
    LEVEL_LOOKALIKE_NICKS = 5, /* the nicks of the server and of webhooks are reserved widely */
    LEVEL_PEER_WITHDRAWALS = 5, /* moderations and purges reach a room's mirrors */
    LEVEL_COMPLETE_EVENTS = 5,  /* of sessions' IDs, and of all changes of a room */
    LEVEL_DEVICE_PASSWORDS = 5,
    LEVEL_FILE_CONTROLS = 5, /* files can be removed, private and scanned */
    LEVEL_WALLS = 5,
    LEVEL_BULK_NAMES = 5,     /* many new names give all rosters one new version */
    LEVEL_IMPORTED_LISTS = 5, /* one row has the digests of a new account's contacts */
    LEVEL_HOLDERS = 5,        /* a later holder of an address has other occupant IDs */
    LEVEL_MIRROR_AVATARS = 5,
    LEVEL_PREFS_ADDRESSES = 5, /* all archive preferences follow a rename or a removal */
    LEVEL_PEER_POLICY = 5,     /* a setting that directory entries show starts a comparison */
};
