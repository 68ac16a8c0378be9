/* SPDX-License-Identifier: Apache-2.0 */
/* Service discovery (XEP-0030) and entity capabilities (XEP-0115) of the server's domain and
 * its accounts. */
#pragma once

#include "proto/xml/xml_node.h"

struct disco_identity {
    const char *category, *type, *name; /* name may be NULL */
};

/* A discoverable entity. Features in any order. */
struct disco_entity {
    const struct disco_identity *identities;
    size_t identity_count;
    const char *const *features;
    size_t feature_count;
};

extern const struct disco_entity disco_server;  /* the domain */
extern const struct disco_entity disco_account; /* a bare JID, as its owner sees it */
/* A bare JID, to other authorized users: shows only that it is an account. */
extern const struct disco_entity disco_non_subscriber;
/* A node to which a user publishes. */
extern const struct disco_entity disco_leaf;

enum disco_request { DISCO_NONE, DISCO_INFO, DISCO_ITEMS };

/* Parses the payload of an IQ get. *ret_node: the queried node, or SPAN_NONE. */
enum disco_request disco_parse(const struct xml_node *payload, struct span *ret_node);

/* Builds a disco#info `<query/>`. node may be SPAN_NONE. */
struct xml_node *disco_info(struct arena *arena, const struct disco_entity *entity,
                            struct span node);

/* Create an empty disco#items `<query/>`; add an item. */
struct xml_node *disco_items(struct arena *arena, struct span node);
void disco_add_item(struct arena *arena, struct xml_node *query, struct span jid,
                    struct span name);

/* The same for a node of the account jid. */
void disco_add_node(struct arena *arena, struct xml_node *query, struct span jid,
                    struct span node);

/* The server's caps node. The server answers queries for node#ver. */
#define DISCO_CAPS_NODE "urn:presenced"
/* True when node is DISCO_CAPS_NODE '#' ver. */
bool disco_is_caps_node(struct span node, struct span ver);
