/* SPDX-License-Identifier: Apache-2.0 */
/* The check family "sso", and the results of test logins. Threads: see check_report.h. */
#pragma once

#include "cluster/services/core/check_report.h"
#include "cluster/services/sso/sso_site.h"

/* The provider's last test, or NULL. One that has waited too long has the state "expired". */
Admin__SsoTest *sso_check_read_test(const struct statedb_view *view,
                                    const Admin__IdentityProvider *provider,
                                    struct arena *arena);

/* That test's state; "never"; or "outdated" if the provider has changed since. */
const char *sso_check_test_state(const struct statedb_view *view,
                                 const Admin__IdentityProvider *provider, struct arena *arena);

void sso_check_run(struct check_report *c);

/* Fetches the discovery document of an OpenID Connect provider. Admin loop. */
void sso_check_discovery(struct check_report *c);

/* The state of sso_module. */
void *sso_check_open(struct services_context *services);
void sso_check_close(void *state);
