/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_branding.h"

static const struct object_field branding_fields[] = {
    {"company", "The company's name, on the login pages and the installed app.", .max = 100},
    {"logo", "A PNG, JPEG or SVG image of up to 48 KB; in the API, a data URL.",
     .flags = OBJECT_FILE, .format = OBJECT_FORMAT_IMAGE, .max = 65600},
    {"login_notice", "Plain text that users see before they log in.", .flags = OBJECT_FILE,
     .max = 4096},
};

const struct object_kind kinds_branding = {
    .id = KINDS_BRANDING,
    .noun = "branding",
    .title = "branding",
    OBJECT_SINGLETON_MESSAGES(kinds_branding, Branding, branding),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(branding_fields),
};

static const struct object_kind *const branding_kinds[] = {&kinds_branding};

const struct object_kind_table kinds_branding_table = OBJECT_KINDS(branding_kinds);
