/* SPDX-License-Identifier: Apache-2.0 */
/* An incoming subscription and its dialog, as the replicated record from which any node can
 * continue it. The record's key is our tag.
 *
 * The CSeq of each NOTIFY is not replicated. The owner reserves a block of numbers and uses
 * them only once another node has the reservation; the next owner starts above the block. */
#pragma once

#include "cluster/services/grant/grant.h"
#include "node/sip/transport/sip_hop.h"

enum {
    SIP_DIALOG_CSEQ_BLOCK = 1000,
    SIP_DIALOG_GRACE_MS = 5000, /* a record outlives its subscription, for the last NOTIFY */
};

/* Nodes exchange these numbers: never renumber. */
enum sip_dialog_package {
    SIP_DIALOG_PRESENCE,
    SIP_DIALOG_LINE, /* the dialog event package */
    SIP_DIALOG_WINFO,
    SIP_DIALOG_ROSTER,      /* presence of the subscriber's contacts */
    SIP_DIALOG_LIST,        /* presence of the members */
    SIP_DIALOG_LAMP_ROSTER, /* the same two with the dialog event package */
    SIP_DIALOG_LAMP_LIST,
    SIP_DIALOG_PACKAGES,
};

enum sip_dialog_flag {
    SIP_DIALOG_FROM_TRUNK = 1 << 0,
    SIP_DIALOG_CISCO = 1 << 1,    /* the dialect of PIDF */
    SIP_DIALOG_CPIM = 1 << 2,     /* its media type */
    SIP_DIALOG_QUENCHED = 1 << 3, /* Suppress-If-Match: * */
    /* linphone reads a list only with "Event: Presence" and "Content-Id" without brackets. */
    SIP_DIALOG_LINPHONE = 1 << 4,
    /* These two are for sip_follow.h. */
    SIP_DIALOG_ON_TRIAL = 1 << 5, /* the flow may be that of another device of the subscriber */
    SIP_DIALOG_HANDOVER = 1 << 6, /* the node that has the flow is to become the owner */
};

struct sip_dialog {
    uint32_t package, flags;
    uint32_t reserved_cseq; /* the highest that any NOTIFY may have had */
    uint32_t remote_cseq;
    uint32_t min_interval_ms, max_interval_ms; /* RFC 6446; 0: none */
    struct sip_hop flow;
    struct span call_id, remote_tag, local_uri, remote_uri, target, route;
    struct span event_id, session_id;
    struct span
        subscriber; /* bare address; empty for a gateway that watches on its own behalf */
    struct span presentity; /* of a list: the subscriber */
    /* Of a list: "URI address\n" for each, or "URI address number\n" for the lamp of a number.
     * Of a single lamp: its number, if any. */
    struct span members;
    struct grant_stamp stamp; /* of the subscriber */
};

void sip_dialog_pack(const struct sip_dialog *dialog, struct strbuf *out);

/* The strings point into bytes. */
void sip_dialog_unpack(struct span bytes, struct sip_dialog *ret_dialog);

/* Takes max-rate and min-rate from the value of an Event header. False if one is malformed. */
bool sip_dialog_read_rates(struct sip_dialog *dialog, struct span event);

/* Appends the rates as parameters of Subscription-State. least_ms: our own minimum interval. */
void sip_dialog_add_rates(const struct sip_dialog *dialog, uint64_t least_ms,
                          struct strbuf *out);
