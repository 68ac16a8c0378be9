/* SPDX-License-Identifier: Apache-2.0 */
/* This cluster as a service provider: its configuration, its key and the URLs under which
 * browsers reach it. Everything is read from the local replica into the arena.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_sso.h"

struct node_config;

#define SSO_SITE_SAML_PATH    "/ssosp/saml/SSO"
#define SSO_SITE_OIDC_PATH    "/ssosp/oidc/callback"
#define SSO_SITE_LOGOUT_PATH  "/ssosp/oidc/logout"
#define SSO_SITE_TEST_PATH    "/ssosp/test"
#define SSO_SITE_CONSOLE_PATH "/ssosp/console/login"

enum { SSO_SITE_LOGIN_S = 600 }; /* time allowed for a login at the provider */

struct sso_site {
    const Admin__SingleSignOn *settings;
    const Admin__SamlKey *key; /* NULL: there is none yet */
    const char *entity_id;
    /* Without a final '/'. The first inside_count are for browsers on the internal network; the
     * rest lead through the edge proxy, or are the public URL. */
    char **urls;
    size_t url_count, inside_count;
    const char *own_url;      /* where to send an administrator's browser */
    const char *own_edge_url; /* this node's URL through the edge proxy, or NULL */
};

/* Assumes that all nodes use this node's port. Returns 0 or a store error. */
int sso_site_read(const struct statedb_view *view, const struct node_config *node,
                  struct arena *arena, struct sso_site *ret_site);

/* Never NULL. If the store cannot be read, single sign-on appears to be on with an unknown
 * provider, so that no password is accepted in its place. */
const Admin__SingleSignOn *sso_site_settings(const struct statedb_view *view,
                                             struct arena *arena);

/* Each base URL with the path appended. */
char **sso_site_endpoints(const struct sso_site *site, const char *path, struct arena *arena);

/* The SAML metadata. The site must have a key. */
const char *sso_site_metadata(const struct sso_site *site, struct arena *arena);

/* The host of an https URL, with the brackets of an IPv6 address. Empty unless the URL is
 * https://HOST[:PORT], optionally followed by a path. */
struct span sso_site_host(const char *url);

/* The internal base URL with this host, or NULL. */
const char *sso_site_find_host(const struct sso_site *site, struct span host);

/* Whether the user may log in to the console with a password while it uses single sign-on: an
 * enabled admin whose password is not checked by a directory. */
bool sso_site_is_recovery_user(const struct statedb_view *view, struct span address);

static inline bool sso_site_is_saml(const Admin__IdentityProvider *provider)
{
    return provider->metadata[0] || provider->metadata_url[0];
}

/* Whether no administrator has changed the provider since the test. */
static inline bool sso_site_is_test_current(const Admin__SsoTest *test,
                                            const Admin__IdentityProvider *provider)
{
    return (test->provider_version ? test->provider_version : test->version) ==
           provider->version;
}

static inline const char *sso_site_attribute(const Admin__IdentityProvider *provider)
{
    if (provider->user_attribute[0])
        return provider->user_attribute;
    return sso_site_is_saml(provider) ? "uid" : "email";
}

/* A provider that was stored before the option key_transport or unverified_email existed keeps
 * its behaviour until an administrator sets the option. */
static inline bool sso_site_lacks_key_transport(const Admin__IdentityProvider *provider)
{
    return sso_site_is_saml(provider) && !provider->key_transport[0];
}

static inline bool sso_site_lacks_email_rule(const Admin__IdentityProvider *provider)
{
    return !sso_site_is_saml(provider) && !provider->unverified_email[0] &&
           strcmp(sso_site_attribute(provider), "email") == 0;
}

/* Whether the user's role holds after a login that was not by single sign-on. While the console
 * uses single sign-on, such a login would bypass the provider's policy. It never holds if SCIM
 * has set the user's password. */
bool sso_site_allows_admin_password(const struct statedb_view *view, struct span address);
