/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: single sign-on and remote access. */
#pragma once

#include "presenced/admin/v1/sso.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_SSO_PROVIDER = 150,
    KINDS_SSO_SETTINGS = 151,
    KINDS_SSO_TEST = 152,
    KINDS_SSO_KEY = 153,
    KINDS_SSO_REFRESH = 154,
    KINDS_SSO_EDGE = 160,
    KINDS_SSO_NETWORKS_MAX = 32, /* in each list of proxies */
};

OBJECT_KIND_DECLARE(kinds_sso_provider, Admin__IdentityProvider);
OBJECT_KIND_DECLARE(kinds_sso_settings, Admin__SingleSignOn);
OBJECT_KIND_DECLARE(kinds_sso_test, Admin__SsoTest);
OBJECT_KIND_DECLARE(kinds_sso_key, Admin__SamlKey);
OBJECT_KIND_DECLARE(kinds_sso_refresh, Admin__SamlRefresh);
OBJECT_KIND_DECLARE(kinds_sso_edge, Admin__RemoteAccess);

extern const struct object_kind_table kinds_sso_table;
