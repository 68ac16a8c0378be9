/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_push.h"

static const struct object_field push_settings_fields[] = {
    {"enabled", "Whether devices can register and are notified.", .fallback = "false",
     .section = "Notifications"},
    {"include_sender", "Whether a notification names the sender.", .fallback = "false",
     .section = "Content"},
    {"include_text", "Whether it has the first 500 bytes of the message.", .fallback = "false"},
    {"alert_text", "What it shows in place of the message.", .flags = OBJECT_REQUIRED,
     .fallback = "New message"},
    {"call_text", "What it shows for a call.", .fallback = "Incoming call"},
    {"missed_call_text", "What it shows when the caller has given up.",
     .fallback = "Missed call"},
    {"rooms", "Which messages of rooms are notified.", .choices = "all|mentions|none",
     .fallback = "all", .section = "Restrictions"},
    {"services", "The only domains of XEP-0357 push services; by default any.",
     .format = OBJECT_FORMAT_DOMAIN, .count_max = 64, .option = "service"},
};

const struct object_kind kinds_push_settings = {
    .id = KINDS_PUSH_SETTINGS,
    .noun = "push",
    .clusters = OBJECT_ON_CENTRAL,
    .title = "push notification configuration",
    OBJECT_SINGLETON_MESSAGES(kinds_push_settings, PushSettings, push_settings),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(push_settings_fields),
};

static const struct object_field push_app_fields[] = {
    {"type", "The push provider.", .flags = OBJECT_REQUIRED | OBJECT_COLUMN,
     .choices = "apns|fcm|webpush", .section = "Provider"},
    {"key",
     "APNs: the .p8 signing key. FCM: the service account's JSON key. Web Push: a P-256 key.",
     .flags = OBJECT_REQUIRED | OBJECT_SECRET | OBJECT_FILE, .max = 16384},
    {"key_id", "APNs: the key's ID.", .max = 64, .section = "APNs"},
    {"team_id", "APNs: the developer team's ID.", .max = 64},
    {"topic", "APNs: the app's bundle ID.", .flags = OBJECT_COLUMN},
    {"sandbox", "APNs: whether to use the development environment.", .fallback = "false"},
    {"contact", "Web Push: a mailto: or https: URI at which push services reach you.",
     .format = OBJECT_FORMAT_URI, .section = "Web Push"},
    {"hosts",
     "Web Push: a permitted HOST[:PORT], with its subdomains; by default the push services of "
     "Chrome, Edge, Firefox and Safari.",
     .option = "host"},
    {"public_key", "Web Push: the key with which browsers subscribe.",
     .flags = OBJECT_READ_ONLY},
    {"url", "The provider's base URL, if it is not Apple's or Google's.",
     .flags = OBJECT_DESTINATION, .format = OBJECT_FORMAT_URI, .section = "Advanced"},
    {"ca_certificate", "The provider's CA, in PEM; by default the system's.",
     .flags = OBJECT_FILE, .max = 65536},
    {"last_error", "Why the last notification failed.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .section = "Status"},
};

const struct object_kind kinds_push_app = {
    .id = KINDS_PUSH_APP,
    .noun = "push-app",
    .clusters = OBJECT_ON_CENTRAL,
    .title = "push app",
    OBJECT_MESSAGES(kinds_push_app, PushApp, push_app),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(push_app_fields),
};

static const struct object_field push_device_fields[] = {
    {"handle", "", .flags = OBJECT_UNIQUE},
};

const struct object_kind kinds_push_device = {
    .id = KINDS_PUSH_DEVICE,
    .title = "push registration",
    OBJECT_TYPE(kinds_push_device, admin__push_device),
    OBJECT_FIELDS(push_device_fields),
};

const struct object_kind kinds_push_status = {
    .id = KINDS_PUSH_STATUS,
    .title = "push app status",
    OBJECT_TYPE(kinds_push_status, admin__push_app_status),
};

const struct object_kind kinds_push_room = {
    .id = KINDS_PUSH_ROOM,
    .title = "room of a push registration",
    OBJECT_TYPE(kinds_push_room, admin__push_room),
};

static const struct object_kind *const push_kinds[] = {&kinds_push_settings, &kinds_push_app,
                                                       &kinds_push_device, &kinds_push_status,
                                                       &kinds_push_room};

const struct object_kind_table kinds_push_table = OBJECT_KINDS(push_kinds);
