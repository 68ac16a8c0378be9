/* SPDX-License-Identifier: Apache-2.0 */
/* What the command line of xmpp_load says, as a table: name, kind, default, range, help.
 * Texts point into argv. */
#pragma once

#include <stdint.h>
#include <stdio.h>

enum { LOAD_OPTIONS_PIDS_MAX = 32, LOAD_OPTIONS_PLACES_MAX = 16, LOAD_OPTIONS_PLACE_SIZE = 16 };

enum load_options_hint { LOAD_OPTIONS_HINT_NONE, LOAD_OPTIONS_NO_STORE, LOAD_OPTIONS_STORE };

/* With LOAD_OPTIONS_ACKS streams are acknowledged, and cannot be resumed. */
enum load_options_sm { LOAD_OPTIONS_NO_SM, LOAD_OPTIONS_SM, LOAD_OPTIONS_ACKS };

/* Numbers are uint32_t throughout (switches and choices too): the table writes them all. */
struct load_options {
    const char *scenario;
    const char *address, *ca, *domain, *password, *keys_file, *phase_file, *go_file, *watch;
    const char *homes, *second_domain, *tls_group, *tokens_file, *status, *text_file;
    uint32_t port, first, users, inflight, sm_every, bytes;
    uint32_t is_direct, is_plain, has_sm, has_csi, has_carbons, hint;
    uint32_t has_tickets, has_fast;
    uint32_t seconds_ms, warmup_ms, limit_ms, hold_ms; /* given in seconds */
    uint32_t count, is_dropping, has_roster;           /* signin, refuge */
    uint32_t window, total, rate, is_to_full;          /* chat, presence, churn */
    uint32_t resources, senders, group, message_rate;
    uint32_t messages, page, pages, is_filling; /* queue, archive */
    uint32_t has_receipts;                      /* office */
    uint32_t rooms;                             /* bursts */
    uint32_t has_broadcast;                     /* room */
    int pids[LOAD_OPTIONS_PIDS_MAX];
    unsigned pid_count;
    char places[LOAD_OPTIONS_PLACES_MAX][LOAD_OPTIONS_PLACE_SIZE]; /* the addresses */
    unsigned place_count;
};

/* Returns 0, or 2 after printing the error to `trouble`. */
int load_options_parse(int argc, char **argv, struct load_options *ret_options, FILE *trouble);

void load_options_help(FILE *out);

static inline const char *load_options_domain(const struct load_options *options,
                                              uint32_t account)
{
    return account % 2 && options->second_domain ? options->second_domain : options->domain;
}
