/* SPDX-License-Identifier: Apache-2.0 */
/* The findings of one run of `presencectl check`. Checks come in families; each module lists
 * its own (services_module.h), and admin/system/check_run.c runs them. Every family has a row
 * in proto/rpc/check_family.h.
 *
 * Threads: a report belongs to the admin loop until its last hold is released, and then to the
 * check thread. */
#pragma once

#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

struct services_context;

#define CHECK_REPORT_PASS ADMIN__FINDING__STATE__PASS
#define CHECK_REPORT_WARN ADMIN__FINDING__STATE__WARN
#define CHECK_REPORT_FAIL ADMIN__FINDING__STATE__FAIL

/* Above either limit, a warning says that the rest was left out. */
enum { CHECK_REPORT_FINDINGS_MAX = 512, CHECK_REPORT_ENDPOINTS_MAX = 256 };

enum check_report_transport {
    CHECK_REPORT_TCP,
    CHECK_REPORT_STUN,
    CHECK_REPORT_UDP,
    CHECK_REPORT_PUBLIC_URL /* its certificate must cover the host, and this cluster answer */
};

/* A server that clients are given. */
struct check_report_endpoint {
    const char *id;  /* of its finding; static */
    const char *use; /* "the setting upload.url" */
    const char *fix; /* static */
    const char *host;
    uint16_t port;
    enum check_report_transport transport;
    unsigned
        group; /* not 0: clients need one server of the group, so the check fails without */
};

struct check_report {
    struct arena arena; /* holds the findings */
    struct services_context *services;
    Admin__Finding *findings[CHECK_REPORT_FINDINGS_MAX];
    struct check_report_endpoint endpoints[CHECK_REPORT_ENDPOINTS_MAX];
    size_t count, endpoint_count, hold_count;
    bool has_dropped_endpoints;
    bool is_bind_rejected; /* by an LDAP server, which may lock the account after a few */
    void (*released)(struct check_report *report); /* the last hold has ended */
};

/* A module's family runs only in an initialised cluster, and by default not on a witness.
 * Families may share a name. */
struct check_report_family {
    const char *name;
    void (*run)(struct check_report *report);
    bool is_on_loop; /* otherwise on the check thread, where it may block for seconds */
};

/* Adds a finding. id: static, "family.what". fix is copied and may be NULL. */
void check_report_add(struct check_report *report, const char *id, Admin__Finding__State state,
                      const char *fix, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* Runs a family. If one of its reads fails, the family fails, and none of its findings passes.
 */
void check_report_run(struct check_report *report, const struct check_report_family *family);
/* Adds the finding for such a failure. */
void check_report_add_unreadable(struct check_report *report, const char *family);

/* Adds a finding that passes, about a value that may be a deliberate choice. */
void check_report_note(struct check_report *report, const char *id, const char *fix,
                       const char *text);

/* Has the server resolved and contacted at the end of the run. use and host are copied. */
void check_report_add_endpoint(struct check_report *report,
                               struct check_report_endpoint endpoint);

/* Lets a family on the loop wait asynchronously. The run continues once every hold is released.
 * Admin loop only. */
void check_report_hold(struct check_report *report);
void check_report_release(struct check_report *report);
