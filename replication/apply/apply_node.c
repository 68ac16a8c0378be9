/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_node.h"

#include "replication/apply/apply.h"
#include "replication/apply/apply_group.h"
#include "replication/apply/apply_time.h"
#include "replication/read/read_node.h"

enum {
    NODE_CLUSTER_ID_SIZE = 16, /* sizes are in bytes */
    NODE_NAME_MAX = 255,
    NODE_DOMAIN_MAX = 1023, /* RFC 6122, 2.2 */
    NODE_ADDRESS_MAX = 45,  /* an IPv6 address with an IPv4 tail */
    NODE_HOST_MAX = 253,    /* RFC 1035, 2.3.4 */
    NODE_VERSION_MAX = 64,
    NODE_ADDRESSES_MAX = 16, /* count per node */
    NODE_PORT_MAX = 65535,
};

/* ---- The node table ---------------------------------------------------------------------- */

struct node_table {
    Store__NodeRow **rows; /* includes removed nodes */
    size_t count;
};

Store__NodeRow *apply_node_get(struct apply *a, uint64_t node_id)
{
    keyspace_node(&a->key, a->group, node_id);
    return APPLY_GET(a, KEYSPACE_CLUSTER, store__node_row);
}

static void node_put(struct apply *a, const Store__NodeRow *row)
{
    keyspace_node(&a->key, a->group, row->node_id);
    apply_put(a, KEYSPACE_CLUSTER, &row->base);
}

static void node_add_feed_row(struct apply *a, const Store__NodeRow *row)
{
    Store__FeedRow feed = STORE__FEED_ROW__INIT;

    feed.kind = STORE__FEED_ROW__KIND__NODE;
    feed.contact = row->name;
    feed.node_id = row->node_id;
    apply_feed(a, &feed);
}

void apply_node_change(struct apply *a, const Store__NodeRow *row)
{
    node_put(a, row);
    node_add_feed_row(a, row);
}

static struct node_table node_list(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_NODE);
    /* No limit is needed: each row required a join token or the formation secret. */
    const struct apply_list found = apply_list_prefix(a, KEYSPACE_CLUSTER, SIZE_MAX);
    struct node_table table = {
        .rows = arena_zeroed(a->arena, found.count * sizeof(Store__NodeRow *))};

    for (size_t i = 0; i < found.count; i++) {
        Store__NodeRow *row = APPLY_UNPACK(a, found.rows[i].value, store__node_row);
        if (row)
            table.rows[table.count++] = row;
    }
    return table;
}

/* The current (not removed) node with this name, or NULL. */
static Store__NodeRow *node_named(const struct node_table *table, const char *name)
{
    for (size_t i = 0; i < table->count; i++)
        if (!table->rows[i]->is_removed && strcmp(table->rows[i]->name, name) == 0)
            return table->rows[i];
    return NULL;
}

static bool node_is_name(const char *name)
{
    const size_t size = strlen(name);
    return size > 0 && size <= NODE_NAME_MAX;
}

static bool node_is_good_data(const Store__NodeData *data)
{
    if (!data || data->n_addresses == 0 || data->n_addresses > NODE_ADDRESSES_MAX ||
        data->port > NODE_PORT_MAX || strlen(data->version) > NODE_VERSION_MAX ||
        strlen(data->group) > NODE_NAME_MAX || strlen(data->site) > NODE_NAME_MAX ||
        strlen(data->host) > NODE_HOST_MAX ||
        strlen(data->client_address) > (data->host[0] ? NODE_HOST_MAX : NODE_ADDRESS_MAX) ||
        data->xmpp_port > NODE_PORT_MAX || data->xmpps_port > NODE_PORT_MAX)
        return false;
    for (size_t i = 0; i < data->n_addresses; i++) {
        const size_t size = strlen(data->addresses[i]);
        if (size == 0 || size > NODE_ADDRESS_MAX)
            return false;
    }
    return true;
}

static void node_fill(Store__NodeRow *row, const Store__NodeData *data)
{
    row->addresses = data->addresses;
    row->n_addresses = data->n_addresses;
    row->port = data->port;
    row->host = data->host;
    row->version = data->version;
    row->group = data->group;
    row->site = data->site;
    row->client_address = data->client_address;
    row->xmpp_port = data->xmpp_port;
    row->xmpps_port = data->xmpps_port;
}

/* ---- The first node --------------------------------------------------------------------- */

static void node_put_first(struct apply *a, const Store__ClusterInit *c)
{
    Store__NodeRow fresh = STORE__NODE_ROW__INIT;
    Store__NodeRow *row =
        apply_node_get(a, c->node_id); /* NodeUp may have created the row already. */

    if (row && !c->node)
        return;
    if (!row) {
        row = &fresh;
        row->node_id = c->node_id;
        row->name = c->node_name;
    }
    if (c->node) {
        node_fill(row, c->node);
        row->joined_us = a->stamp_us;
        node_add_feed_row(a, row);
    }
    node_put(a, row);
}

static void node_init(struct apply *a, const Store__ClusterInit *c)
{
    const size_t domain_size = strlen(c->domain);

    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ROW);
    const Store__ClusterRow *former = APPLY_GET(a, KEYSPACE_CLUSTER, store__cluster_row);
    if (former) {
        apply_refuse(a, REFUSAL_HAS_DOMAIN);
        return;
    }
    if (c->cluster_id.len != NODE_CLUSTER_ID_SIZE || domain_size == 0 ||
        domain_size > NODE_DOMAIN_MAX || strpbrk(c->domain, "@/") || c->node_id == 0 ||
        !node_is_name(c->node_name) || (c->node && !node_is_good_data(c->node))) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__ClusterRow row = STORE__CLUSTER_ROW__INIT;
    row.cluster_id = c->cluster_id;
    row.domain = c->domain;
    row.created_us = a->stamp_us;
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ROW);
    apply_put(a, KEYSPACE_CLUSTER, &row.base);
    node_put_first(a, c);
}

/* ---- Node up and down -------------------------------------------------------------------- */

static void node_begin_incarnation(struct apply *a, Store__NodeRow *row)
{
    row->is_down = false;
    row->up_us = a->stamp_us;
    apply_node_change(a, row);
}

static void node_up(struct apply *a, const Store__NodeUp *c)
{
    Store__NodeRow fresh = STORE__NODE_ROW__INIT;

    if (c->node_id == 0 || !node_is_name(c->node_name)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__NodeRow *row = apply_node_get(a, c->node_id);
    if (!row) {
        row = &fresh;
        row->node_id = c->node_id;
        row->name = c->node_name;
    }
    if (row->is_removed || row->takeover) {
        apply_refuse(a, REFUSAL_NODE_REMOVED);
        return;
    }
    if (c->boot_id != 0 && c->boot_id == row->boot_id && c->epoch == row->epoch) {
        if (row->is_down) /* it was partitioned, not restarted */
            node_begin_incarnation(a, row);
        return; /* otherwise this is a repeated NodeUp */
    }
    if (c->epoch != row->epoch + 1) {
        apply_outcome(a, STORE__RESULT__OUTCOME__STALE);
        return;
    }
    /* If another node has the new name, a renamed node starts under its old one instead of
     * being refused. */
    if (strcmp(row->name, c->node_name) != 0) {
        const struct node_table table = node_list(a);
        if (!node_named(&table, c->node_name))
            row->name = c->node_name;
    }
    /* No session ends here: a node that was only partitioned keeps the sessions that were not
     * resumed elsewhere. */
    row->epoch = c->epoch;
    row->boot_id = c->boot_id;
    row->level = c->level;
    if (c->boot_id != 0)
        node_begin_incarnation(a, row);
    else
        node_put(a, row);
}

static void node_down(struct apply *a, const Store__NodeDown *c)
{
    if (c->node_id == 0 || c->epoch == 0) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__NodeRow *row = apply_node_get(a, c->node_id);
    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
    } else if (row->is_removed) {
        apply_refuse(a, REFUSAL_NODE_REMOVED);
    } else if (row->epoch != c->epoch) {
        apply_outcome(a, STORE__RESULT__OUTCOME__STALE);
    } else if (row->is_down) {
        apply_outcome(a, STORE__RESULT__OUTCOME__DUPLICATE);
    } else {
        row->is_down = true;
        row->down_us = a->stamp_us;
        apply_node_change(a, row);
    }
}

static void node_put_data(struct apply *a, const Store__NodePut *c)
{
    if (!node_is_good_data(c->node)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__NodeRow *row = apply_node_get(a, c->node_id);
    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (row->is_removed) {
        apply_refuse(a, REFUSAL_NODE_REMOVED);
        return;
    }
    node_fill(row, c->node);
    apply_node_change(a, row);
}

/* ---- Tokens ----------------------------------------------------------------------------- */

/* Deletes expired tokens and returns how many remain. */
static size_t node_trim_tokens(struct apply *a)
{
    size_t left = 0;

    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_JOIN_TOKEN);
    const struct apply_list found =
        apply_list_prefix(a, KEYSPACE_CLUSTER, APPLY_NODE_TOKENS_MAX);
    for (size_t i = 0; i < found.count; i++) {
        const Store__JoinTokenRow *row =
            APPLY_UNPACK(a, found.rows[i].value, store__join_token_row);
        if (row && row->expires_us <= apply_time_token_us(a))
            apply_delete_key(a, KEYSPACE_CLUSTER, found.rows[i].key);
        else
            left++;
    }
    return left;
}

/* Also sets a->key to the token's key. */
static Store__JoinTokenRow *node_get_token(struct apply *a, ProtobufCBinaryData hash)
{
    keyspace_join_token(&a->key, a->group, span_of(hash.data, hash.len));
    return APPLY_GET(a, KEYSPACE_CLUSTER, store__join_token_row);
}

static void node_add_token(struct apply *a, const Store__JoinTokenPut *c)
{
    if (c->hash.len != KEYSPACE_TOKEN_SIZE || strlen(c->created_by) > NODE_NAME_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (c->expires_us <= a->stamp_us) {
        apply_refuse(a, REFUSAL_TOKEN_EXPIRED);
        return;
    }
    const size_t left = node_trim_tokens(a);
    if (node_get_token(a, c->hash)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__EXISTS);
        return;
    }
    if (left >= APPLY_NODE_TOKENS_MAX) {
        apply_refuse(a, REFUSAL_TOO_MANY_TOKENS);
        return;
    }
    Store__JoinTokenRow row = STORE__JOIN_TOKEN_ROW__INIT;
    row.expires_us = c->expires_us;
    row.created_by = c->created_by;
    row.created_us = a->stamp_us;
    apply_put(a, KEYSPACE_CLUSTER, &row.base);
}

/* ---- Join and leave --------------------------------------------------------------------- */

/* The reason why the token does not admit the node, or none. */
static enum refusal node_token_fault(const struct apply *a, const Store__NodeJoin *c,
                                     const Store__JoinTokenRow *token)
{
    if (!token)
        return REFUSAL_TOKEN_UNKNOWN;
    if (token->expires_us <= a->stamp_us)
        return REFUSAL_TOKEN_EXPIRED;
    if (token->node_id != 0 && token->node_id != c->node_id)
        return REFUSAL_TOKEN_USED;
    return REFUSAL_NONE;
}

/* The reason why the node cannot be added to the table, or none. */
static enum refusal node_table_fault(const struct node_table *table, const Store__NodeJoin *c)
{
    size_t living = 0;

    for (size_t i = 0; i < table->count; i++) {
        const Store__NodeRow *row = table->rows[i];
        if (row->node_id == c->node_id)
            return row->is_removed ? REFUSAL_NODE_REMOVED : REFUSAL_NODE_KNOWN;
        living += !row->is_removed;
    }
    if (node_named(table, c->node_name))
        return REFUSAL_NAME_TAKEN;
    return living >= APPLY_NODE_MAX ? REFUSAL_CLUSTER_FULL : REFUSAL_NONE;
}

static void node_add(struct apply *a, const Store__NodeJoin *c)
{
    Store__NodeRow row = STORE__NODE_ROW__INIT;

    row.node_id = c->node_id;
    row.name = c->node_name;
    row.role = c->role;
    row.joined_us = a->stamp_us;
    node_fill(&row, c->node);
    node_put(a, &row);
    node_add_feed_row(a, &row);
}

/* The new node gets the name, the group and the users of the former one. */
static void node_replace(struct apply *a, const Store__NodeJoin *c, Store__NodeRow *former)
{
    Store__NodeRow row = STORE__NODE_ROW__INIT;
    row.node_id = c->node_id;
    row.first_id = former->first_id ? former->first_id : former->node_id;
    row.name = former->name;
    row.role = former->role;
    row.joined_us = a->stamp_us;
    row.order = former->order;
    row.order_us = former->order_us;
    row.order_by = former->order_by;
    node_fill(&row, c->node);
    row.group = former->group;
    row.site = former->site;
    former->is_removed = true;
    former->replaced_by = c->node_id;
    apply_node_change(a, former);
    apply_node_change(a, &row);
    apply_group_replace(a, former->node_id, c->node_id);
}

static bool node_is_name_removed(const struct node_table *table, const char *name)
{
    for (size_t i = 0; i < table->count; i++)
        if (strcmp(table->rows[i]->name, name) == 0 && read_node_was_removed(table->rows[i]))
            return true;
    return false;
}

static void node_enroll(struct apply *a, const Store__NodeJoin *c)
{
    const struct node_table table = node_list(a);
    const Store__NodeRow *known = node_named(&table, c->node_name);
    if (known && known->node_id == c->node_id && known->epoch == 0)
        return; /* a retry */
    enum refusal fault = node_table_fault(&table, c);
    if (!fault && node_is_name_removed(&table, c->node_name))
        fault = REFUSAL_NAME_REMOVED;
    if (fault)
        apply_refuse(a, fault);
    else
        node_add(a, c);
}

static void node_join(struct apply *a, const Store__NodeJoin *c)
{
    if ((c->token_hash.len != KEYSPACE_TOKEN_SIZE && !c->is_by_secret) || c->node_id == 0 ||
        !node_is_name(c->node_name) || !node_is_good_data(c->node) ||
        (c->role != STORE__NODE_ROLE__NODE_FULL && c->role != STORE__NODE_ROLE__NODE_WITNESS)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (c->is_by_secret) {
        node_enroll(a, c);
        return;
    }
    Store__JoinTokenRow *token = node_get_token(a, c->token_hash);
    enum refusal fault = node_token_fault(a, c, token);
    if (fault) {
        apply_refuse(a, fault);
        return;
    }
    if (token->node_id == c->node_id) {
        /* The node already joined with this token. A retry succeeds unless the node has been up
         * since, because the answer may have been lost. */
        const Store__NodeRow *row = apply_node_get(a, c->node_id);
        if (row && row->is_removed)
            apply_refuse(a, REFUSAL_NODE_REMOVED);
        else if (!row || row->epoch > 0 || strcmp(row->name, c->node_name) != 0)
            apply_refuse(a, REFUSAL_TOKEN_USED);
        return;
    }
    const struct node_table table = node_list(a);
    Store__NodeRow *former = node_named(&table, c->node_name);
    fault = node_table_fault(&table, c);
    if (fault == REFUSAL_NAME_TAKEN && former && former->takeover && former->role == c->role)
        fault = REFUSAL_NONE;
    if (fault) {
        apply_refuse(a, fault); /* the token stays valid */
        return;
    }
    token->node_id = c->node_id;
    keyspace_join_token(&a->key, a->group, span_of(c->token_hash.data, c->token_hash.len));
    apply_put(a, KEYSPACE_CLUSTER, &token->base);
    if (former)
        node_replace(a, c, former);
    else
        node_add(a, c);
    (void)node_trim_tokens(a);
}

/* A node that has lost its log takes its own place under a new id. It must be down, so that a
 * copy of a running node cannot replace it. */
static void node_rejoin(struct apply *a, const Store__NodeJoin *c)
{
    if (c->node_id == 0 || !node_is_good_data(c->node)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__NodeRow *former = apply_node_get(a, c->former_id);
    const Store__NodeRow *known = apply_node_get(a, c->node_id);
    if (former && former->replaced_by == c->node_id && known && !known->is_removed &&
        known->epoch == 0)
        return; /* a retry */
    enum refusal fault = !former || former->is_removed           ? REFUSAL_NODE_REMOVED
                         : known                                 ? REFUSAL_NODE_KNOWN
                         : former->epoch > 0 && !former->is_down ? REFUSAL_NODE_RUNNING
                                                                 : REFUSAL_NONE;
    if (fault) {
        apply_refuse(a, fault);
        return;
    }
    node_replace(a, c, former);
}

/* Whether no other full node remains. */
static bool node_is_last(const struct node_table *table, const Store__NodeRow *row)
{
    for (size_t i = 0; i < table->count; i++) {
        const Store__NodeRow *other = table->rows[i];
        if (other->node_id != row->node_id && !other->is_removed &&
            other->role == STORE__NODE_ROLE__NODE_FULL)
            return false;
    }
    return true;
}

static void node_remove(struct apply *a, const Store__NodeRemove *c)
{
    const struct node_table table = node_list(a);
    Store__NodeRow *row =
        c->node_id ? apply_node_get(a, c->node_id) : node_named(&table, c->node_name);

    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (row->is_removed) {
        apply_outcome(a, STORE__RESULT__OUTCOME__DUPLICATE);
        return;
    }
    if (node_is_last(&table, row)) {
        apply_refuse(a, REFUSAL_LAST_NODE);
        return;
    }
    row->is_removed = true;
    apply_node_change(a, row);
    apply_group_forget(a, row->node_id);
}

static void node_recover(struct apply *a, const Store__ClusterRecover *c)
{
    const struct node_table table = node_list(a);
    const Store__NodeRow *left = apply_node_get(a, c->node_id);

    if (!left) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (left->is_removed) {
        apply_refuse(a, REFUSAL_NODE_REMOVED);
        return;
    }
    for (size_t i = 0; i < table.count; i++) {
        Store__NodeRow *row = table.rows[i];
        if (row->is_removed || row->node_id == c->node_id)
            continue;
        if (c->takeover) {
            row->takeover = c->takeover;
            row->down_us = row->is_down ? row->down_us : a->stamp_us;
            row->is_down = true;
            apply_node_change(a, row);
            continue;
        }
        row->is_removed = row->is_lost = true;
        apply_node_change(a, row);
        apply_group_forget(a, row->node_id);
    }
}

/* ---- Dispatch --------------------------------------------------------------------------- */

void apply_node_command(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_CLUSTER_INIT)
        node_init(a, c->cluster_init);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_UP)
        node_up(a, c->node_up);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_DOWN)
        node_down(a, c->node_down);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_PUT)
        node_put_data(a, c->node_put);
    else if (c->body_case == STORE__COMMAND__BODY_JOIN_TOKEN_PUT)
        node_add_token(a, c->join_token_put);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_JOIN && c->node_join->former_id)
        node_rejoin(a, c->node_join);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_JOIN)
        node_join(a, c->node_join);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_REMOVE)
        node_remove(a, c->node_remove);
    else if (c->body_case == STORE__COMMAND__BODY_CLUSTER_RECOVER)
        node_recover(a, c->cluster_recover);
    else
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
}
