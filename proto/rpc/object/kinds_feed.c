/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_feed.h"

enum { FEED_IDENTIFIER_MAX = 63 }; /* PostgreSQL cuts longer names */

static const struct object_field feed_fields[] = {
    {"name", "Your name for it; it cannot be changed.", .flags = OBJECT_CREATE_ONLY, .max = 128,
     .section = "Connection"},
    {"host",
     "The server, as its certificate names it; or a primary and its standbys, with commas.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN | OBJECT_DESTINATION, .max = 1023,
     .format = OBJECT_FORMAT_HOSTS},
    {"port", "Its port.", .flags = OBJECT_DESTINATION, .min = 1, .max = 65535,
     .fallback = "5432"},
    {"database", "An existing database with the encoding UTF8.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN, .max = FEED_IDENTIFIER_MAX},
    {"user", "The role that creates the tables and writes to them.", .flags = OBJECT_REQUIRED,
     .max = FEED_IDENTIFIER_MAX},
    {"password", "The role's password.", .flags = OBJECT_SECRET, .max = 1023},
    {"plaintext", "Whether to connect without TLS.", .flags = OBJECT_DESTINATION},
    {"ca_certificate", "The server's CA, in PEM; by default the system's.",
     .flags = OBJECT_FILE, .max = 65536, .section = "Certificates"},
    {"client_certificate", "A certificate with its chain, in PEM, if the server wants one.",
     .flags = OBJECT_FILE, .max = 65536},
    {"client_key", "The private key of that certificate, in PEM.",
     .flags = OBJECT_FILE | OBJECT_SECRET, .max = 16384, .needed_with = "client_certificate"},
    {"enabled", "Whether rows are sent. Retention waits for a disabled feed too.",
     .fallback = "true", .section = "Feed"},
    {"recipient_rows", "Whether a room's message also gets a row for each recorded recipient.",
     .flags = 0},
    {"outbound_rows", "Whether a message to a local user also gets a row with the direction O.",
     .flags = 0},
    {"state", "starting, running, stopped, standby or disabled.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN},
    {"lag_seconds", "The age of the oldest row that is not sent.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN},
    {"problem", "Why the feed has stopped, or has nothing to send.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .max = 1024},
};

const struct object_kind kinds_feed = {
    .id = 240,
    .noun = "feed",
    .has_test = true,
    .title = "PostgreSQL feed",
    OBJECT_MESSAGES(kinds_feed, Feed, feed),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(feed_fields),
    .clusters = OBJECT_ON_CENTRAL,
};

const struct object_kind kinds_feed_state = {
    .id = 241, .title = "feed state", OBJECT_TYPE(kinds_feed_state, admin__feed_state)};

static const struct object_kind *const feed_kinds[] = {&kinds_feed, &kinds_feed_state};

const struct object_kind_table kinds_feed_table = OBJECT_KINDS(feed_kinds);
