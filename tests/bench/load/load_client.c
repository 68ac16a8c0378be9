/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_client.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/random.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_negotiation.h"

enum { ASK_AFTER_US = 1000000, TEXT_MAX = 4096 };

static struct load_client *client_of(struct load_line *line)
{
    return CONTAINER_OF(line, struct load_client, line);
}

static void client_connected(struct load_line *line)
{
    load_negotiation_connected(client_of(line));
}

static void client_secured(struct load_line *line)
{
    load_negotiation_secured(client_of(line));
}

static void client_closed(struct load_line *line, int rc)
{
    struct load_client *c = client_of(line);
    const bool is_asked_for = c->stage == LOAD_CLIENT_LEAVING;
    c->stage = LOAD_CLIENT_GONE;
    c->crowd->gone(c, is_asked_for ? 0 : rc);
}

static bool client_is_stanza(struct span name)
{
    return span_is(name, "message") || span_is(name, "presence") || span_is(name, "iq");
}

void load_client_acknowledge(struct load_client *c)
{
    strbuf_printf(load_client_out(c), "<a xmlns='urn:xmpp:sm:3' h='%u'/>", c->received);
}

/* <a h/>; counts are modulo 2^32. */
static void client_acked(struct load_client *c, struct span element)
{
    uint32_t h = 0;
    if (load_scan_number(load_scan_attribute(element, "h"), &h) != 0 || c->asked_us == 0 ||
        h - c->asked > UINT32_MAX / 2)
        return;
    const uint64_t asked_us = c->asked_us;
    c->asked_us = 0;
    c->crowd->acked(c, asked_us);
}

static void client_found(struct load_line *line, int kind, struct span bytes)
{
    struct load_client *c = client_of(line);
    if (kind == LOAD_SCAN_OPENED)
        return;
    if (kind == LOAD_SCAN_CLOSED) {
        load_line_close(line);
        client_closed(line, ERR_CLOSED);
        return;
    }
    const struct span name = load_scan_name(bytes);
    if (client_is_stanza(name)) {
        c->received += c->is_counting;
    } else if (span_is(name, "r")) {
        load_client_acknowledge(c);
        return;
    } else if (c->is_managed && span_is(name, "a")) {
        client_acked(c, bytes);
        return;
    } else if (c->stage == LOAD_CLIENT_ONLINE && span_is(name, "stream:features")) {
        return; /* they follow a SASL2 success */
    }
    if (span_is(name, "iq") && span_is(load_scan_attribute(bytes, "id"), "confirm-delivery"))
        load_client_send(c, "<iq type='result' id='confirm-delivery'/>");
    else if (c->stage == LOAD_CLIENT_ONLINE)
        c->crowd->stanza(c, name, bytes);
    else if (c->stage != LOAD_CLIENT_LEAVING)
        load_negotiation_found(c, name, bytes);
}

static const struct load_hub_events client_events = {client_connected, client_secured,
                                                     client_found, client_closed};

int load_client_crowd_init(struct load_client_crowd *crowd, const struct load_options *options)
{
    enum { MANY = 2000 }; /* beyond it their buffers would weigh more than they save */
    crowd->options = options;
    if (getrandom(&crowd->run, sizeof(crowd->run), 0) != sizeof(crowd->run))
        return -EIO;
    const int rc = load_hub_init(&crowd->hub, options->ca, options->domain, options->is_direct,
                                 options->users < MANY, &client_events);
    if (rc < 0)
        return rc;
    crowd->hub.has_tickets = options->has_tickets;
    /* One group, so that neither the system's nor a server's preference changes the cost. */
    if (SSL_CTX_set1_groups_list(crowd->hub.tls, options->tls_group) != 1) {
        (void)fprintf(stderr, "xmpp_load: --tls-group %s: unknown group\n", options->tls_group);
        return ERR_TLS;
    }
    return options->keys_file ? load_keys_read(&crowd->keys, options->keys_file) : 0;
}

void load_client_crowd_done(struct load_client_crowd *crowd)
{
    load_hub_done(&crowd->hub);
    load_keys_done(&crowd->keys);
}

void load_client_init(struct load_client *client, struct load_client_crowd *crowd,
                      uint32_t account, uint32_t resource)
{
    *client = (struct load_client){.crowd = crowd,
                                   .account = account,
                                   .resource = resource,
                                   .place = account % crowd->options->place_count};
    const char *homes = crowd->options->homes;
    if (homes && homes[0])
        client->place =
            (unsigned)(homes[account % strlen(homes)] - '0') % crowd->options->place_count;
    load_line_init(&client->line, &crowd->hub);
}

void load_client_done(struct load_client *client)
{
    load_line_done(&client->line);
    strbuf_done(&client->proof);
    free(client->jid);
    free(client->token);
    free(client->fast_token);
    free(client->resume_id);
}

void load_client_start(struct load_client *client)
{
    const struct load_options *o = client->crowd->options;
    client->begun_us = load_hub_clock_us();
    client->is_counting = client->is_resumed = client->is_managed = false;
    client->unasked = 0;
    client->asked_us = 0;
    client->is_signing = true;
    client->stage = LOAD_CLIENT_CONNECTING;
    const int rc = load_line_connect(&client->line, o->places[client->place], o->port);
    if (rc == 0)
        return;
    client->stage = LOAD_CLIENT_GONE;
    client->crowd->gone(client, rc);
}

void load_client_leave(struct load_client *client)
{
    if (client->is_counting)
        load_client_acknowledge(
            client); /* or the server would keep what came for the next time */
    strbuf_add_text(load_client_out(client), "</stream:stream>");
    client->stage = LOAD_CLIENT_LEAVING;
    free(client->resume_id);
    client->resume_id = NULL;
}

void load_client_drop(struct load_client *client)
{
    load_line_close(&client->line);
    client->stage = LOAD_CLIENT_GONE;
}

struct strbuf *load_client_out(struct load_client *client)
{
    return load_line_out(&client->line);
}

static void client_ask(struct load_client *c)
{
    strbuf_add_text(load_client_out(c), "<r xmlns='urn:xmpp:sm:3'/>");
    c->unasked = 0;
    if (c->asked_us > 0)
        return;
    c->asked = c->sent;
    c->asked_us = load_hub_clock_us();
}

void load_client_sent(struct load_client *client)
{
    if (!client->is_managed)
        return;
    client->sent++;
    if (client->unasked++ == 0)
        client->unasked_us = client->crowd->hub.now_us;
    if (client->unasked >= client->crowd->options->sm_every)
        client_ask(client);
}

void load_client_ask(struct load_client *client)
{
    if (client->unasked > 0 && load_client_is_online(client) &&
        client->crowd->hub.now_us > client->unasked_us + ASK_AFTER_US)
        client_ask(client);
}

void load_client_send(struct load_client *client, const char *format, ...)
{
    char text[TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    const int size = vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (size < 0 || size >= TEXT_MAX)
        abort(); /* of ours, and short */
    strbuf_add(load_client_out(client), span_of(text, (size_t)size));
    load_client_sent(client);
}

void load_client_open_stream(struct load_client *client)
{
    load_client_send(client,
                     "<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>");
    load_client_send(client, "<presence/>");
}
