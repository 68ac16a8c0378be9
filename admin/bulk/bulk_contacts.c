/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_contacts.h"

#include "admin/bulk/bulk_rows.h"
#include "admin/bulk/bulk_vcard.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_user.h"
#include "proto/auth/address.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_roster.h"
#include "replication/read/read_source.h"
#include "replication/read/routing.h"

/* Of non-presence contacts that have no address. RFC 6761 reserves the top-level domain. */
#define CONTACTS_NO_DOMAIN "contacts.invalid"

enum { CONTACTS_TEXT_MAX = 1023, CONTACTS_GROUPS_MAX = READ_SOURCE_GROUPS_MAX };

enum {
    CONTACTS_USER_ID,
    CONTACTS_USER_DOMAIN,
    CONTACTS_CONTACT_ID,
    CONTACTS_CONTACT_DOMAIN,
    CONTACTS_NICKNAME,
    CONTACTS_GROUP,
    CONTACTS_STATE,
    CONTACTS_INFO,
    CONTACTS_COLUMN_COUNT
};

static const char *const contacts_columns[CONTACTS_COLUMN_COUNT] = {
    "user_id",  "user_domain", "contact_id", "contact_domain",
    "nickname", "group_name",  "state",      "info"};

/* A user's contact list, as the migration's export has it. */
struct contacts_list {
    struct contacts_list *next;
    Store__SourceRow *known;
    struct job_item line;
    bool is_changed;
};

struct contacts_step {
    struct contacts_list *lists;
    struct hashmap items; /* this step's, by user and contact: rows may add several groups. By
                             user alone: its contacts_list. */
    uint32_t roster_max;
    const char *domain; /* the default one */
};

/* Where a contact's presence comes from. */
enum contacts_reach {
    CONTACTS_LOCAL,
    CONTACTS_ABSENT, /* an address of this cluster without an account so far */
    CONTACTS_PEER,
    CONTACTS_REMOTE, /* a federated server or a component */
    CONTACTS_UNREACHABLE,
};

struct contacts_item {
    Store__RosterSet set;
    char *groups[CONTACTS_GROUPS_MAX];
    bool is_listed, is_subscribed, is_asked;
    bool is_from_first_attempt;
    bool is_settled; /* a migration found it with a name or group, so its user has it already */
    /* In a migration: the digests of the source's nickname, and then of its groups. */
    Store__SourceRow *known;
    bool was_migrated, is_known_changed;
    Admin__JobChange *change; /* NULL until a row changes the item */
};

/* The bare JID for an ID and a domain, or NULL. The ID is the JID's local part, or else the
 * user ID in the directory. Sets *ret_is_user if the JID is a user of this cluster. */
static char *contacts_resolve(struct job_run *run, const char *id, const char *domain,
                              bool *ret_is_user)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    Admin__EndUser *user = NULL;
    struct arena *arena = &run->scratch;
    struct address address;
    const char *local = id[0] ? directory_user_fold_id(span_text(id), arena) : "";
    struct directory_home home = {0};
    if (!domain[0])
        (void)directory_home_find(run->view, span_text(id), arena, &home);
    *ret_is_user = home.user != NULL;
    if (home.address)
        return home.user ? home.user->address : UNCONST(home.address);
    if (!local || (!domain[0] && !strchr(id, '@')))
        return NULL;
    strbuf_printf(&text, "%s%s%s", domain[0] ? local : id, id[0] && domain[0] ? "@" : "",
                  domain);
    if (address_parse_in(strbuf_span(&text), arena, &address) < 0 || !address_is_bare(&address))
        return NULL;
    *ret_is_user =
        directory_user_by_address(run->view, address_bare(&address), arena, &user) == 1 ||
        (id[0] && directory_user_find(run->view, span_text(id), arena, &user) == 1 &&
         span_equal(address_domain_of(span_text(user->address)), address.domain));
    return *ret_is_user ? user->address : arena_text(arena, address_bare(&address));
}

/* A local entry without IM stands for the peer's user, who may have another address. */
static bool contacts_find_at_peer(struct job_run *run, char **contact)
{
    struct directory_home home;
    Admin__EndUser *user = NULL;
    if (directory_user_by_address(run->view, span_text(*contact), &run->scratch, &user) != 1 ||
        directory_home_of_user(run->view, user, &run->scratch, &home) != DIRECTORY_HOME_PEER)
        return false;
    *contact = UNCONST(home.address);
    return true;
}

static void contacts_report_missing(struct job_run *run, struct job_item line, const char *name)
{
    struct directory_home home;
    if (directory_home_find(run->view, span_text(name), &run->scratch, &home) ==
        DIRECTORY_HOME_PEER)
        job_run_report(run, line, "error", "%s: %s", name,
                       directory_home_text(&home, &run->scratch));
    else
        job_run_report(run, line, "error", "there is no user %s", name);
}

static struct contacts_item *contacts_load(struct job_run *run, struct contacts_step *step,
                                           char *user, char *contact)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_printf(&key, "%s/%s", user, contact);
    struct contacts_item *item = hashmap_find(&step->items, strbuf_span(&key));
    if (item)
        return item;
    item = arena_zeroed(&run->scratch, sizeof(*item));
    (void)hashmap_set(&step->items, strbuf_span(&key), item);
    store__roster_set__init(&item->set);
    item->set.user = user;
    item->set.contact = contact;
    item->set.groups = item->groups;
    item->set.items_max = step->roster_max;
    if (run->job->checkpoint->is_migration)
        item->known = read_source(run->view, KEYSPACE_SOURCE_CONTACT, user, contact,
                                  1 + CONTACTS_GROUPS_MAX, &run->scratch);
    item->was_migrated = item->known && item->known->n_values > 0;
    READ_OWNED Store__RosterRow *row = NULL;
    if (read_roster_item(run->view, span_text(user), span_text(contact), &row) != 1)
        return item;
    item->set.name = arena_text(&run->scratch, span_text(row->name));
    for (size_t i = 0; i < row->n_groups && i < CONTACTS_GROUPS_MAX; i++)
        item->groups[item->set.n_groups++] =
            arena_text(&run->scratch, span_text(row->groups[i]));
    item->is_listed = row->is_listed;
    item->is_subscribed = row->is_to;
    item->is_asked = row->is_pending_out;
    item->is_from_first_attempt = run->is_repeat && job_run_wrote(run, row->index);
    item->is_settled = run->job->checkpoint->is_migration && !item->is_from_first_attempt &&
                       (row->name[0] || row->n_groups > 0 || item->was_migrated);
    return item;
}

static void contacts_send(struct job_run *run, struct job_item line, struct contacts_item *item,
                          bool subscribes)
{
    Store__RosterSet *set = &item->set;
    Store__Command command = STORE__COMMAND__INIT;
    if (run->job->dry_run) {
        run->job->created++;
        return;
    }
    command = *STORE_COMMAND(ROSTER_SET, roster_set, set);
    if (item->is_known_changed)
        read_source_attach(&command, item->known, &run->scratch);
    item->is_known_changed = false;
    job_run_send(run, line, &command);
    if (!subscribes)
        return;
    Store__Subscribe subscribe = STORE__SUBSCRIBE__INIT;
    subscribe.from = set->user;
    subscribe.to = set->contact;
    subscribe.kind = STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK;
    subscribe.items_max = set->items_max;
    subscribe.is_approved = true; /* has no effect on a remote contact */
    subscribe.is_denial_omitted = true;
    command = *STORE_COMMAND(SUBSCRIBE, subscribe, &subscribe);
    line.counter = NULL;
    job_run_send(run, line, &command);
}

static bool contacts_may_ask(const struct contacts_item *item, enum contacts_reach reach)
{
    /* The former request may date from before the contact had an account. Without one, a user's
     * contact may have ended the subscription. */
    if (reach == CONTACTS_LOCAL)
        return item->is_asked || !item->is_settled;
    return reach == CONTACTS_PEER || (reach != CONTACTS_UNREACHABLE && !item->is_asked);
}

/* Notes a migration's row. Empties the cells whose values were changed here, and returns
 * whether the nickname has changed only at the source. */
static bool contacts_follow(struct job_run *run, struct job_item line,
                            struct contacts_item *item, char **cells)
{
    Store__SourceRow *known = item->known;
    const uint64_t nickname = read_source_digest(span_text(cells[CONTACTS_NICKNAME]));
    const uint64_t group = read_source_digest(span_text(cells[CONTACTS_GROUP]));
    const uint64_t here = read_source_digest(span_text(item->set.name));
    const enum read_source_verdict verdict =
        cells[CONTACTS_NICKNAME][0]
            ? read_source_compare(known->n_values ? known->values[0]
                                                  : read_source_digest(SPAN("")),
                                  nickname, here)
            : READ_SOURCE_SAME;

    if (known->n_values == 0 || (cells[CONTACTS_NICKNAME][0] && known->values[0] != nickname)) {
        known->values[0] = nickname;
        known->n_values = MAX(known->n_values, 1);
        item->is_known_changed = true;
    }
    const bool had_group = read_source_has(known, 1, group);
    const bool has_left_group = cells[CONTACTS_GROUP][0] && had_group &&
                                bulk_rows_column(item->groups, item->set.n_groups,
                                                 cells[CONTACTS_GROUP]) == item->set.n_groups;
    if (!had_group && known->n_values <= CONTACTS_GROUPS_MAX) {
        known->values[known->n_values++] = group;
        item->is_known_changed = true;
    }
    if (verdict == READ_SOURCE_KEEP || has_left_group)
        job_run_report(run, line, "warning", "the contact's %s was changed here, and stays so",
                       has_left_group ? "group" : "nickname");
    if (verdict == READ_SOURCE_KEEP)
        cells[CONTACTS_NICKNAME] = item->set.name;
    if (has_left_group)
        cells[CONTACTS_GROUP] = arena_text(&run->scratch, SPAN(""));
    return verdict == READ_SOURCE_TAKE;
}

/* The journal has one entry for all rows of a step that change the item. */
static Admin__JobChange *contacts_journal(struct job_run *run, struct contacts_item *item)
{
    if (item->change)
        return item->change;
    Admin__JobChange *change = item->change = job_journal_add(
        &run->journal, JOB_JOURNAL_KIND(CONTACT), item->set.user, &run->scratch);
    change->contact = item->set.contact;
    change->former_text = change->text = item->set.name;
    change->groups = item->groups + item->set.n_groups; /* new ones are appended */
    change->was_listed = item->is_listed;
    change->was_asked = item->is_asked;
    return change;
}

static void contacts_journal_subscription(struct job_run *run, Admin__JobChange *change)
{
    READ_OWNED Store__RosterRow *theirs = NULL;
    const int rc = read_roster_stored_item(run->view, span_text(change->contact),
                                           span_text(change->name), &theirs);

    change->subscribes = true;
    change->lists_user = rc == 0 || (rc == 1 && !theirs->is_listed);
}

static void contacts_add(struct job_run *run, struct job_item line, struct contacts_item *item,
                         char *const *cells, enum contacts_reach reach, bool is_renamed)
{
    Store__RosterSet *set = &item->set;
    char *group = cells[CONTACTS_GROUP], *nickname = cells[CONTACTS_NICKNAME];
    const bool has_vcard = cells[CONTACTS_INFO][0] != '\0';
    const bool adds_group =
        group[0] && bulk_rows_column(set->groups, set->n_groups, group) == set->n_groups;
    const bool renames = nickname[0] && strcmp(nickname, set->name) != 0 &&
                         (is_renamed || !((has_vcard || item->is_settled) && set->name[0]));
    const bool wants_presence = !has_vcard && !item->is_subscribed &&
                                strcmp(cells[CONTACTS_STATE], BULK_CONTACTS_UNSUBSCRIBED) != 0;
    const bool subscribes = wants_presence && contacts_may_ask(item, reach);
    if (item->is_listed && !adds_group && !renames && !subscribes) {
        ++*(item->is_from_first_attempt ? &run->job->created : &run->job->unchanged);
        return;
    }
    if (adds_group && set->n_groups == CONTACTS_GROUPS_MAX) {
        job_run_report(run, line, "error", "a contact is in at most %d groups",
                       CONTACTS_GROUPS_MAX);
        return;
    }
    const struct job_item about = {line.line, set->contact, NULL};
    if (subscribes && reach == CONTACTS_ABSENT && !run->job->dry_run)
        job_run_report(
            run, about, "warning",
            "the contact has no account yet; the subscription begins when it is created");
    if (wants_presence && reach == CONTACTS_UNREACHABLE && !item->is_listed)
        job_run_report(run, about, "warning",
                       "no subscription request can be sent; enable federation and repeat the "
                       "import");
    Admin__JobChange *change = contacts_journal(run, item);
    change->n_groups += adds_group;
    if (adds_group)
        set->groups[set->n_groups++] = group;
    if (renames)
        set->name = change->text = nickname;
    if (subscribes)
        contacts_journal_subscription(run, change);
    item->is_listed = true;
    item->is_subscribed |= subscribes;
    contacts_send(run, line, item, subscribes);
}

static void contacts_remember(struct job_run *run, struct job_item line, Store__SourceRow *row)
{
    line.counter = NULL;
    if (!run->job->dry_run)
        job_run_send(run, line, read_source_command(row, &run->scratch));
}

/* Notes a migration's row in the user's list, so that the contacts which the export lacks can
 * be found. Returns false if a newer export of the list was migrated. */
static bool contacts_note(struct job_run *run, struct job_item line, struct contacts_step *step,
                          const char *user, uint64_t row)
{
    const uint64_t as_of_us = run->job->checkpoint->as_of_us;
    struct contacts_list *list = hashmap_find(&step->items, span_text(user));

    if (!list) {
        list = arena_zeroed(&run->scratch, sizeof(*list));
        *list = (struct contacts_list){.next = step->lists, .line = line};
        list->known = read_source(run->view, KEYSPACE_SOURCE_CONTACTS, user, "",
                                  READ_SOURCE_LIST_MAX, &run->scratch);
        step->lists = list;
        (void)hashmap_set(&step->items, span_text(user), list);
    }
    Store__SourceRow *known = list->known;
    if (!known || known->as_of_us > as_of_us)
        return false;
    if (known->as_of_us < as_of_us)
        known->n_values = 0;
    known->as_of_us = as_of_us;
    if (known->n_values < READ_SOURCE_LIST_MAX && !read_source_has(known, 0, row)) {
        known->values[known->n_values++] = row;
        list->is_changed = true;
    }
    return true;
}

static void contacts_import(struct job_run *run, struct job_item line,
                            struct contacts_item *item, char **cells, enum contacts_reach reach)
{
    if (item->was_migrated && !item->is_listed) {
        job_run_report(run, line, "skip", "the contact was deleted here, and stays so");
        return;
    }
    const bool is_renamed = item->known && contacts_follow(run, line, item, cells);
    contacts_add(run, line, item, cells, reach, is_renamed);
    if (item->is_known_changed && item->is_listed)
        contacts_remember(run, line, item->known);
    item->is_known_changed = false;
}

static enum contacts_reach
contacts_reach_of(struct job_run *run, const struct contacts_step *step, const char *contact)
{
    const struct span own = span_text(step->domain), address = span_text(contact);
    if (routing_peer(run->view, own, address))
        return CONTACTS_PEER;
    const int routing = routing_of(run->view, own, address);
    if (routing == ROUTING_OURS && strchr(contact, '@'))
        return CONTACTS_ABSENT;
    return routing == ROUTING_COMPONENT ? CONTACTS_REMOTE : CONTACTS_UNREACHABLE;
}

/* Whether the text fits into a roster item and is valid in XML. */
static bool contacts_is_text(const char *text)
{
    for (const char *c = text; *c; c++)
        if ((uint8_t)*c < ' ' && !strchr("\t\r\n", *c))
            return false;
    return strlen(text) <= CONTACTS_TEXT_MAX && !strstr(text, "\xef\xbf\xbe") &&
           !strstr(text, "\xef\xbf\xbf");
}

static bool contacts_has_left(struct job_run *run, const char *address)
{
    return address && run->job->checkpoint->is_migration &&
           read_address_had_other_holder(run->view, span_text(address), &run->scratch) == 1;
}

static void contacts_row(struct job_run *run, const Admin__JobChunk *chunk,
                         const Admin__BulkRow *row, void *arg)
{
    char *cells[CONTACTS_COLUMN_COUNT], empty[] = "";
    for (size_t i = 0; i < CONTACTS_COLUMN_COUNT; i++) {
        const size_t at =
            bulk_rows_column(chunk->columns, chunk->n_columns, contacts_columns[i]);
        cells[i] = at < row->n_cells ? row->cells[at] : empty;
    }
    const struct job_item line = {row->line, cells[CONTACTS_USER_ID], &run->job->created};
    bool is_user = false, is_contact_user = false;
    char *user = contacts_resolve(run, line.subject, cells[CONTACTS_USER_DOMAIN], &is_user);
    if (user && run->job->dry_run && row->user_is_planned)
        is_user = directory_domain_is_served(run->view, address_domain_of(span_text(user)));
    if (cells[CONTACTS_INFO][0]) {
        CLEANUP(strbuf_done) struct strbuf nickname = {0};
        bulk_vcard_nickname(span_text(cells[CONTACTS_INFO]), &nickname);
        cells[CONTACTS_NICKNAME] = arena_text(&run->scratch, strbuf_span(&nickname));
    }
    const char *id = cells[CONTACTS_CONTACT_ID], *domain = cells[CONTACTS_CONTACT_DOMAIN];
    if (cells[CONTACTS_INFO][0] && id[0] && !domain[0] && !strchr(id, '@'))
        domain = CONTACTS_NO_DOMAIN;
    char *contact = contacts_resolve(run, id, domain, &is_contact_user);
    is_contact_user = is_contact_user && !contacts_find_at_peer(run, &contact);
    if (contacts_has_left(run, user) || contacts_has_left(run, contact))
        job_run_report(run, line, "skip", READ_ADDRESS_OTHER_HOLDER);
    else if (!is_user)
        contacts_report_missing(run, line, user ? user : line.subject);
    else if (!contact)
        job_run_report(run, line, "error", "the contact \"%s\" is not a user or an IM address",
                       id);
    else if (strcmp(user, contact) == 0)
        job_run_report(run, line, "error", "the contact is the same user");
    else if (!contacts_is_text(cells[CONTACTS_NICKNAME]) ||
             !contacts_is_text(cells[CONTACTS_GROUP]))
        job_run_report(run, line, "error",
                       "the nickname or group has a control character or more than %d bytes",
                       CONTACTS_TEXT_MAX);
    else if (run->job->checkpoint->is_migration &&
             !contacts_note(
                 run, line, arg, user,
                 read_source_list_row(read_source_digest(span_text(contact)),
                                      read_source_digest(span_text(cells[CONTACTS_GROUP])))))
        job_run_report(run, line, "skip", READ_SOURCE_OLDER);
    else
        contacts_import(run, line, contacts_load(run, arg, user, contact), cells,
                        is_contact_user ? CONTACTS_LOCAL
                                        : contacts_reach_of(run, arg, contact));
}

static void contacts_run_step(struct job_run *run)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, run->view);
    struct contacts_step step = {.roster_max = settings.roster_max,
                                 .domain = directory_domain_default(run->view, &run->scratch)};
    bulk_rows_step(run, JOB_RUN_STEP_ROWS, contacts_row, &step);
    for (const struct contacts_list *list = step.lists; list; list = list->next)
        if (list->is_changed)
            contacts_remember(run, list->line, list->known);
    hashmap_done(&step.items);
}

const struct job_type bulk_contacts_type = {.name = "import-contacts",
                                            .has_journal = true,
                                            .has_dry_run = true,
                                            .step = contacts_run_step};

static bool contacts_is_column(const char *name)
{
    for (size_t i = 0; i < CONTACTS_COLUMN_COUNT; i++)
        if (strcmp(contacts_columns[i], name) == 0)
            return true;
    return false;
}

void bulk_contacts_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request)
{
    const size_t info = bulk_rows_column(request->columns, request->n_columns, "info");
    if (!bulk_rows_check(call, contacts_is_column))
        return;
    for (size_t i = 0; i < request->n_rows; i++)
        if (info < request->rows[i]->n_cells && request->rows[i]->cells[info][0])
            bulk_rows_warn(call, request->rows[i],
                           "of a non-presence contact's vCard, only the name and one number "
                           "are kept, as the nickname");
    bulk_rows_store(call, &bulk_contacts_type);
}
