/* SPDX-License-Identifier: Apache-2.0 */
/* The process-wide gate for traffic to systems outside the cluster. A cluster that was restored
 * from a backup has the original's credentials, and must not always use them (ADR 18).
 *
 * The code that opens connections asks the gate: dial, dns_lookup, http_client, ldap_conn and
 * sip_client. A feature asks it only to end connections that are already open, to refuse
 * inbound ones, or to write to shared storage. The answer can change at any time. */
#pragma once

enum egress_kind {
    EGRESS_LOOKUP, /* takes nothing from the original: DNS, LDAP, identity providers */
    EGRESS_ACT,    /* acts for the deployment: peers, push, telephony, backups and the rest */
};

/* NULL if the traffic is allowed, otherwise the reason as static text. Threads: any. */
const char *egress_refusal(enum egress_kind kind);

typedef const char *(*egress_policy_fn)(enum egress_kind kind, void *arg);

/* Without a policy, all traffic is allowed. Call it only while no other thread can ask. */
void egress_set_policy(egress_policy_fn policy, void *arg);
