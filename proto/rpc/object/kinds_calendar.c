/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_calendar.h"

static const struct object_field calendar_server_fields[] = {
    {"type", "Microsoft Graph, Exchange Web Services or CalDAV.",
     .flags = OBJECT_REQUIRED | OBJECT_CREATE_ONLY | OBJECT_COLUMN,
     .choices = "graph|ews|caldav", .section = "Connection"},
    {"url", "The service's URL; CalDAV: with {user} or {mail}; Graph: optional.",
     .flags = OBJECT_COLUMN | OBJECT_DESTINATION, .max = 1024},
    {"domains", "The mail domains that it serves; none: all others.", .flags = OBJECT_COLUMN,
     .format = OBJECT_FORMAT_DOMAIN, .count_max = 200, .option = "domain"},
    {"enabled", "Whether it is polled.", .flags = OBJECT_COLUMN, .fallback = "true"},
    {"ca_certificate", "The server's CA, in PEM; by default the system's.",
     .flags = OBJECT_FILE, .max = 65536},
    {"tenant", "Graph: the tenant's ID or domain.", .format = OBJECT_FORMAT_HOST,
     .section = "Microsoft Graph"},
    {"client_id", "Graph: the application ID.", .max = OBJECT_TEXT_MAX},
    {"client_secret", "Graph: the application's client secret.", .flags = OBJECT_SECRET,
     .max = 1024, .needed_with = "client_id"},
    {"token_url", "Graph: the token endpoint, in place of tenant; needed with url.",
     .flags = OBJECT_DESTINATION, .format = OBJECT_FORMAT_URI, .max = 1024},
    {"use_upn", "Graph: name the mailbox in the URL by its user principal name.",
     .fallback = "false"},
    {"user", "EWS and CalDAV: the service account; not for negotiate.", .max = OBJECT_TEXT_MAX,
     .section = "EWS and CalDAV"},
    {"password", "EWS and CalDAV: the service account's password.", .flags = OBJECT_SECRET,
     .max = 1024, .needed_with = "user"},
    {"authentication", "EWS and CalDAV: the HTTP authentication scheme; negotiate is Kerberos.",
     .choices = "basic|ntlm|negotiate", .fallback = "basic"},
    {"time_zone", "CalDAV: the IANA time zone of events without one.", .max = 64,
     .fallback = "UTC"},
    {"tentative_is_busy", "Whether tentative events count as meetings.", .fallback = "false",
     .section = "Advanced"},
    {"poll_seconds", "How often each calendar is read.", .min = 1, .max = 7200,
     .fallback = "300"},
    {"stale_seconds", "How long a calendar counts after it was last read.", .min = 2,
     .max = 14400, .fallback = "1800"},
    {"requests_per_second", "The limit for the whole cluster.", .min = 1, .max = 5000,
     .fallback = "50"},
    {"connections", "The limit of concurrent requests for each node.", .min = 1, .max = 64,
     .fallback = "8"},
};

const struct object_kind kinds_calendar_server = {
    .id = KINDS_CALENDAR_SERVER,
    .noun = "calendar",
    .has_test = true,
    .clusters = OBJECT_ON_CENTRAL,
    .title = "calendar server",
    OBJECT_MESSAGES(kinds_calendar_server, CalendarServer, calendar_server),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(calendar_server_fields),
};

static const struct object_kind *const calendar_kinds[] = {&kinds_calendar_server};

const struct object_kind_table kinds_calendar_table = OBJECT_KINDS(calendar_kinds);
