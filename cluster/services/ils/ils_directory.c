/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_directory.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/oauth/oauth_sharing.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read_object.h"

/* Begins a revocation's entry. It has no user ID, so it is never a duplicate. */
#define ILS_DIRECTORY_REVOCATION "\nr"

enum { ILS_DIRECTORY_PART_READ_MAX = 4 << 20 }; /* bytes of pages, for one part of them */

static bool ils_directory_is_plain(struct span text)
{
    for (size_t i = 0; i < text.size; i++)
        if ((uint8_t)text.ptr[i] < ' ')
            return false;
    return text.size > 0;
}

/* Writes the beginning of a page's entry. Returns false for a name that cannot be a key. */
static bool ils_directory_write_key(enum ils_directory_key kind, struct span name,
                                    struct arena *arena, struct strbuf *key)
{
    const bool is_id = kind == ILS_DIRECTORY_USER_ID;

    if (!ils_directory_is_plain(name))
        return false;
    const char *folded =
        is_id ? directory_user_fold_id(name, arena) : object_rules_fold(name, arena);
    strbuf_clear(key);
    if (folded)
        strbuf_printf(key, "\n%c%s\t", is_id ? 'u' : 'm', folded);
    return folded != NULL;
}

static size_t ils_directory_page_of(const struct strbuf *key)
{
    return ils_store_digest(strbuf_span(key)) % ILS_STORE_PAGES;
}

/* ---- Building --------------------------------------------------------------------------- */

static void ils_directory_add(struct ils_directory *directory, struct strbuf *page,
                              struct span line)
{
    if (page->size + line.size > ILS_STORE_PAGE_SIZE_MAX)
        directory->omitted_count++;
    else
        strbuf_add(page, line);
}

static void ils_directory_add_user(struct ils_directory *directory, const Admin__EndUser *user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const struct span id = span_text(user->name);
    const char *upn = user->user_principal_name;
    const char *const names[] = {
        user->name, user->mail,
        ils_store_is_same(user->mail, user->directory_uri) ? "" : user->directory_uri,
        ils_store_is_same(upn, user->mail) || ils_store_is_same(upn, user->directory_uri)
            ? ""
            : upn};

    if (!user->home_cluster || user->disabled || !ils_directory_is_plain(id))
        return;
    directory->user_count++;
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        if (!ils_directory_write_key(i == 0 ? ILS_DIRECTORY_USER_ID : ILS_DIRECTORY_MAIL,
                                     span_text(names[i]), &arena, &key))
            continue;
        struct strbuf *page = &directory->pages[ils_directory_page_of(&key)];
        strbuf_add(&key, id);
        ils_directory_add(directory, page, strbuf_span(&key));
    }
}

static void ils_directory_add_revocation(struct span entry, void *arg)
{
    struct ils_directory *directory = arg;
    CLEANUP(strbuf_done) struct strbuf line = {0};

    strbuf_printf(&line, ILS_DIRECTORY_REVOCATION "%.*s", SPAN_ARG(entry));
    ils_directory_add(directory, &directory->pages[ils_directory_page_of(&line)],
                      strbuf_span(&line));
}

int ils_directory_build(const struct statedb_view *view, struct ils_directory *directory)
{
    ils_directory_done(directory);
    int rc = 0;
    DIRECTORY_USER_EACH (user, view, SPAN(""), &rc)
        ils_directory_add_user(directory, user);
    if (rc == 0)
        rc = oauth_sharing_each_omitted(view, ils_directory_add_revocation, directory);
    for (size_t i = 0; i < ILS_STORE_PAGES; i++)
        directory->digests[i] = ils_store_digest(strbuf_span(&directory->pages[i]));
    return rc;
}

void ils_directory_done(struct ils_directory *directory)
{
    for (size_t i = 0; i < ILS_STORE_PAGES; i++)
        strbuf_done(&directory->pages[i]);
    *directory = (struct ils_directory){0};
}

/* ---- Lookup ----------------------------------------------------------------------------- */

const Peering__Endpoint *ils_directory_server(const Peering__IlsMember *member)
{
    for (size_t i = 0; i < member->n_endpoints; i++)
        if (member->endpoints[i]->client_host[0] && member->endpoints[i]->services_port)
            return member->endpoints[i];
    return NULL;
}

struct ils_search {
    const struct statedb_view *view;
    struct arena *arena;
    struct strbuf key;
    struct ils_home home;
};

static bool ils_directory_search_page(struct ils_search *search, struct span name,
                                      const Store__ObjectRow *row)
{
    const Peering__IlsCluster *cluster = NULL;

    if (!memmem(row->data.data, row->data.len, search->key.data, search->key.size))
        return true; /* most pages need not be decoded */
    const Peering__IlsPage *page = OBJECT_DECODE(kinds_ils_page, row, search->arena);
    const char *entry = page ? strstr(page->entries, search->key.data) : NULL;
    if (!entry ||
        OBJECT_READ(search->view, kinds_ils_cluster, span_from(name, span_index(name, '/') + 1),
                    search->arena, &cluster) != 1 ||
        !cluster->via[0])
        return true;
    entry += search->key.size;
    search->home.user_id = arena_text(search->arena, span_of(entry, strcspn(entry, "\n")));
    search->home.node = ils_directory_server(cluster->member);
    return !search->home.node;
}

bool ils_directory_find(const struct statedb_view *view, unsigned keys, struct span name,
                        struct arena *arena, struct ils_home *ret_home)
{
    static const enum ils_directory_key kinds[] = {ILS_DIRECTORY_USER_ID, ILS_DIRECTORY_MAIL};
    struct ils_search search = {.view = view, .arena = arena};

    for (size_t i = 0; i < COUNT_OF(kinds) && !search.home.node; i++) {
        if (!(keys & kinds[i]) || !ils_directory_write_key(kinds[i], name, arena, &search.key))
            continue;
        const char *prefix = ils_store_page_name(ils_directory_page_of(&search.key), "", arena);
        READ_EACH (read_object_list, it, view, KINDS_ILS_PAGE, span_text(prefix), SPAN(""),
                   NULL)
            if (!ils_directory_search_page(&search, it.key, it.row))
                break;
    }
    strbuf_done(&search.key);
    *ret_home = search.home;
    return search.home.node != NULL;
}

/* ---- Revocations ------------------------------------------------------------------------ */

/* start: the size of `out` before its first entry. */
static void ils_directory_copy_revocations(const char *entries, size_t start,
                                           struct strbuf *out)
{
    for (const char *at = entries; (at = strstr(at, ILS_DIRECTORY_REVOCATION)) != NULL;) {
        at += strlen(ILS_DIRECTORY_REVOCATION);
        strbuf_add_text(out, out->size > start ? "," : "");
        strbuf_add(out, span_of(at, strcspn(at, "\n")));
    }
}

int ils_directory_revocations(const struct statedb_view *view,
                              const Peering__IlsCluster *cluster, uint64_t since,
                              struct strbuf *cursor, struct strbuf *out)
{
    const size_t start = out->size;
    uint64_t number = 0;

    if (cursor->size > 0 && decimal_u64(strbuf_span(cursor), &number) < 0)
        return ERR_INVALID;
    strbuf_clear(cursor);
    for (size_t size = 0; number < ILS_STORE_PAGES; number++) {
        CLEANUP(arena_done) struct arena arena = {0};
        const Peering__IlsPage *page = NULL;
        if (out->size - start >= OAUTH_SHARING_PART_SIZE ||
            size >= ILS_DIRECTORY_PART_READ_MAX) {
            strbuf_printf(cursor, "%u", (unsigned)number);
            break;
        }
        const char *name = ils_store_page_name(number, cluster->name, &arena);
        const int rc = OBJECT_READ(view, kinds_ils_page, span_text(name), &arena, &page);
        if (rc < 0)
            return rc;
        size += rc == 1 ? strlen(page->entries) : 0;
        if (rc == 1 && page->version > since)
            ils_directory_copy_revocations(page->entries, start, out);
    }
    return 0;
}

/* ---- Duplicates ------------------------------------------------------------------------- */

struct ils_key_owner {
    const char *cluster;
    struct span user_id;
};

/* The pages with one number. */
struct ils_duplicates {
    struct arena arena;
    struct hashmap keys; /* the kind's letter and the key; value: struct ils_key_owner */
    ils_directory_duplicate_fn each;
    void *arg;
};

static void ils_directory_note_key(struct ils_duplicates *d, struct span line,
                                   const char *cluster)
{
    const struct span key = span_first(line, span_index(line, '\t'));
    const struct span user_id = span_from(line, MIN(key.size + 1, line.size));
    struct ils_key_owner *first = hashmap_find(&d->keys, key);

    if (key.size < 2)
        return;
    if (!first) {
        first = arena_zeroed(&d->arena, sizeof(*first));
        *first = (struct ils_key_owner){cluster, user_id};
        (void)hashmap_set(&d->keys, key, first);
    } else if (first->cluster != cluster &&
               (key.ptr[0] == 'u' || !span_equal(first->user_id, user_id))) {
        d->each(key.ptr[0] == 'u' ? ILS_DIRECTORY_USER_ID : ILS_DIRECTORY_MAIL,
                span_from(key, 1), first->cluster, cluster, d->arg);
    }
}

void ils_directory_duplicates(const struct statedb_view *view, ils_directory_duplicate_fn each,
                              void *arg)
{
    for (size_t i = 0; i < ILS_STORE_PAGES; i++) {
        struct ils_duplicates d = {.each = each, .arg = arg};
        READ_EACH (read_object_list, it, view, KINDS_ILS_PAGE,
                   span_text(ils_store_page_name(i, "", &d.arena)), SPAN(""), NULL) {
            const Peering__IlsPage *page = OBJECT_DECODE(kinds_ils_page, it.row, &d.arena);
            const char *cluster =
                arena_text(&d.arena, span_from(it.key, span_index(it.key, '/') + 1));

            for (const char *at = page ? page->entries : ""; (at = strchr(at, '\n')) != NULL;) {
                at++;
                ils_directory_note_key(&d, span_of(at, strcspn(at, "\n")), cluster);
            }
        }
        hashmap_done(&d.keys);
        arena_done(&d.arena);
    }
}
