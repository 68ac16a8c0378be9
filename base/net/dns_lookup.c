/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/dns_lookup.h"

#define CARES_NO_DEPRECATED /* c-ares 1.18 in Debian 12 lacks the replacements */
#include <ares.h>
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/net/egress.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"

enum { LOOKUP_TRY_MS = 600, LOOKUP_POLL_MS = 50 };

struct lookup {
    ares_channel channel;
    bool is_done;
    int status;
    void *result;
};

static void lookup_close(struct lookup *l)
{
    if (l->channel)
        ares_destroy(l->channel);
}

static int lookup_open(struct lookup *l, const char *servers)
{
    struct ares_options options = {
        .timeout = LOOKUP_TRY_MS, .tries = 2, .flags = ARES_FLAG_NOSEARCH};

    if (egress_refusal(EGRESS_LOOKUP) ||
        ares_init_options(&l->channel, &options,
                          ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_FLAGS) != ARES_SUCCESS)
        return ERR_TIMEOUT;
    return !servers[0] || ares_set_servers_ports_csv(l->channel, servers) == ARES_SUCCESS
               ? 0
               : ERR_INVALID;
}

static void lookup_poll(ares_channel channel)
{
    ares_socket_t sockets[ARES_GETSOCK_MAXNUM];
    struct pollfd fds[ARES_GETSOCK_MAXNUM];
    const unsigned wanted = (unsigned)ares_getsock(channel, sockets, ARES_GETSOCK_MAXNUM);
    nfds_t count = 0;

    for (unsigned i = 0; i < ARES_GETSOCK_MAXNUM; i++) {
        const int events = (wanted >> i & 1U ? POLLIN : 0) |
                           (wanted >> (i + ARES_GETSOCK_MAXNUM) & 1U ? POLLOUT : 0);
        if (events)
            fds[count++] = (struct pollfd){.fd = sockets[i], .events = (short)events};
    }
    (void)poll(fds, count, LOOKUP_POLL_MS);
    for (nfds_t i = 0; i < count; i++)
        ares_process_fd(channel, fds[i].revents & ~POLLOUT ? fds[i].fd : ARES_SOCKET_BAD,
                        fds[i].revents & POLLOUT ? fds[i].fd : ARES_SOCKET_BAD);
}

static int lookup_wait(struct lookup *l)
{
    const uint64_t deadline_ms = monoclock_ms() + DNS_LOOKUP_WAIT_MS;

    while (!l->is_done && monoclock_ms() < deadline_ms)
        lookup_poll(l->channel);
    if (!l->is_done)
        ares_cancel(l->channel);
    if (l->status == ARES_ENOTFOUND || l->status == ARES_ENODATA)
        return ERR_NOT_FOUND;
    if (l->status == ARES_EBADNAME)
        return ERR_INVALID;
    return l->status == ARES_SUCCESS ? 0 : ERR_TIMEOUT;
}

static int lookup_by_priority(const void *a, const void *b)
{
    const struct dns_lookup_srv *one = a, *other = b;
    return one->priority != other->priority ? one->priority - other->priority
                                            : strcmp(one->target, other->target);
}

static void lookup_service_answered(void *arg, int status, int timeouts, unsigned char *answer,
                                    int size)
{
    struct lookup *l = arg;
    struct dns_lookup_services *found = l->result;
    struct ares_srv_reply *records = NULL;

    (void)timeouts;
    l->is_done = true;
    l->status = status == ARES_SUCCESS ? ares_parse_srv_reply(answer, size, &records) : status;
    for (const struct ares_srv_reply *r = records; r && found->count < DNS_LOOKUP_RECORDS_MAX;
         r = r->next) {
        struct dns_lookup_srv *record = &found->records[found->count++];
        *record = (struct dns_lookup_srv){
            .priority = r->priority, .weight = r->weight, .port = r->port};
        (void)snprintf(record->target, sizeof(record->target), "%s", r->host);
    }
    ares_free_data(records);
    qsort(found->records, found->count, sizeof(found->records[0]), lookup_by_priority);
}

int dns_lookup_service(const char *servers, const char *service, const char *domain,
                       struct dns_lookup_services *ret_services)
{
    CLEANUP(lookup_close) struct lookup l = {.result = ret_services};
    CLEANUP(strbuf_done) struct strbuf name = {0};
    int rc = lookup_open(&l, servers);

    ret_services->count = 0;
    if (rc < 0)
        return rc;
    strbuf_printf(&name, "%s.%s", service, domain);
    ares_query(l.channel, name.data, ns_c_in, ns_t_srv, lookup_service_answered, &l);
    rc = lookup_wait(&l);
    return rc == 0 && ret_services->count == 0 ? ERR_NOT_FOUND : rc;
}

static void lookup_host_answered(void *arg, int status, int timeouts,
                                 struct ares_addrinfo *info)
{
    struct lookup *l = arg;
    struct dns_lookup_addresses *found = l->result;

    (void)timeouts;
    l->is_done = true;
    l->status = status;
    for (const struct ares_addrinfo_node *n = info ? info->nodes : NULL;
         n && found->count < DNS_LOOKUP_RECORDS_MAX; n = n->ai_next) {
        const void *any = n->ai_addr;
        const void *address =
            n->ai_family == AF_INET
                ? (const void *)&((const struct sockaddr_in *)any)->sin_addr
                : (const void *)&((const struct sockaddr_in6 *)any)->sin6_addr;
        if (inet_ntop(n->ai_family, address, found->texts[found->count],
                      DNS_LOOKUP_ADDRESS_SIZE))
            found->count++;
    }
    if (info)
        ares_freeaddrinfo(info);
}

int dns_lookup_host(const char *servers, const char *host,
                    struct dns_lookup_addresses *ret_addresses)
{
    CLEANUP(lookup_close) struct lookup l = {.result = ret_addresses};
    /* Sorting would connect() a socket to each address. */
    const struct ares_addrinfo_hints hints = {.ai_family = AF_UNSPEC,
                                              .ai_flags = ARES_AI_NOSORT};
    const int family = strchr(host, ':') ? AF_INET6 : AF_INET;
    struct in6_addr literal;

    ret_addresses->count = 0;
    if (inet_pton(family, host, &literal) == 1) {
        (void)inet_ntop(family, &literal, ret_addresses->texts[ret_addresses->count++],
                        DNS_LOOKUP_ADDRESS_SIZE);
        return 0;
    }
    const int rc = lookup_open(&l, servers);
    if (rc < 0)
        return rc;
    ares_getaddrinfo(l.channel, host, NULL, &hints, lookup_host_answered, &l);
    return lookup_wait(&l);
}
