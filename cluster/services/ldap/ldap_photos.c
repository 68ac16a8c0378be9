/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_photos.h"

#include <strings.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_profile.h"
#include "cluster/services/directory/directory_user.h"
#include "replication/apply/user/apply_item.h"
#include "replication/raft/command.h"
#include "replication/read/read_item.h"

enum { PHOTOS_STEP_SIZE = 256 << 10 }; /* bytes; bounds the delay for users' messages */

/* ---- Writing -------------------------------------------------------------------------- */

/* The payloads of XEP-0084. No value in them needs escaping. */
static void photos_format(const struct ldap_image_request *photo, struct strbuf *metadata,
                          struct strbuf *data)
{
    strbuf_add_text(metadata, "<metadata xmlns='" DIRECTORY_PROFILE_AVATAR_METADATA "'>");
    if (photo) {
        strbuf_printf(metadata, "<info id='%s' type='%s' bytes='%zu'/>", photo->image.id,
                      photo->image.type, photo->bytes.size);
        strbuf_add_text(data, "<data xmlns='" DIRECTORY_PROFILE_AVATAR_DATA "'>");
        base64_encode(data, strbuf_span(&photo->bytes));
        strbuf_add_text(data, "</data>");
    }
    strbuf_add_text(metadata, "</metadata>");
}

/* photo: NULL removes it. The empty metadata stays, for clients that were offline. */
static void photos_write(struct ldap_sync *s, const Admin__EndUser *user,
                         const struct ldap_image_request *photo)
{
    CLEANUP(strbuf_done) struct strbuf metadata_text = {0}, data_text = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__ItemStep data = STORE__ITEM_STEP__INIT;
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;

    options.fields = APPLY_ITEM_ACCESS;
    options.access = STORE__ITEM_ACCESS__ACCESS_WHITELIST;
    data.kind = STORE__ITEM_STEP__KIND__PUBLISH;
    data.options = &options;
    data.item = arena_text(&arena, span_text(photo ? photo->image.id : "none"));
    photos_format(photo, &metadata_text, &data_text);
    Store__ItemStep metadata = data;
    metadata.node = arena_text(&arena, SPAN(DIRECTORY_PROFILE_PHOTO_METADATA));
    metadata.payload = (ProtobufCBinaryData){metadata_text.size, (uint8_t *)metadata_text.data};
    data.node = arena_text(&arena, SPAN(DIRECTORY_PROFILE_PHOTO_DATA));
    data.is_silent = true;
    data.payload = (ProtobufCBinaryData){data_text.size, (uint8_t *)data_text.data};
    if (!photo)
        data.kind = STORE__ITEM_STEP__KIND__DELETE;
    change.user = user->address;
    change.steps = (Store__ItemStep *[]){&data, &metadata};
    change.n_steps = 2;
    const Store__Command *command = STORE_COMMAND(ITEMS_CHANGE, items_change, &change);
    job_run_send(s->run, (struct job_item){0, user->name, &s->photos.changed}, command);
}

static bool photos_is_stored(const struct ldap_sync *s, const char *address)
{
    READ_OWNED Store__ItemNodeRow *node = NULL;
    const int rc = read_item_node(s->run->view, span_text(address),
                                  SPAN(DIRECTORY_PROFILE_PHOTO_DATA), &node);

    return rc == 1;
}

void ldap_photos_remove(struct ldap_sync *s, const Admin__EndUser *user)
{
    if (!photos_is_stored(s, user->address))
        return;
    if (s->run->job->dry_run)
        s->photos.changed++;
    else
        photos_write(s, user, NULL);
}

/* The user that this directory syncs from an entry, or NULL. */
static const Admin__EndUser *photos_user(struct ldap_sync *s, const char *entry_id)
{
    Admin__EndUser *user = NULL;

    return entry_id &&
                   directory_user_by_field(s->run->view, "ldap_id", span_text(entry_id),
                                           &s->run->scratch, &user) == 1 &&
                   strcasecmp(user->ldap_directory, s->source.directory->name) == 0
               ? user
               : NULL;
}

static void photos_store(struct ldap_sync *s, const struct ldap_image_request *request)
{
    const Admin__EndUser *user = photos_user(s, request->entry_id);

    if (user && request->image.type) /* otherwise changed meanwhile; the next sync sees it */
        photos_write(s, user, request);
}

/* ---- Comparing ------------------------------------------------------------------------ */

static void photos_warn(struct ldap_sync *s, const struct ldap_fetch_user *entry)
{
    const struct job_item item = {0, entry->values[LDAP_SCHEMA_USER_ID], NULL};
    const struct ldap_image *photo = entry->photo;

    if (photo->bad_size > LDAP_IMAGE_SIZE_MAX)
        job_run_report(s->run, item, "warning",
                       "%s is left out: it has %zu bytes, more than %d KiB",
                       photo->bad_attribute, photo->bad_size, LDAP_IMAGE_SIZE_MAX >> 10);
    else
        job_run_report(s->run, item, "warning",
                       "%s is left out: it is not a JPEG, PNG or GIF image",
                       photo->bad_attribute);
}

static void photos_compare(struct ldap_sync *s, const struct ldap_fetch_user *entry)
{
    /* An address from an earlier phase saves reading the user. */
    if (!entry->photo && entry->address && !photos_is_stored(s, entry->address))
        return;
    const Admin__EndUser *user = photos_user(s, entry->id);
    const bool has_photo = entry->photo && entry->photo->type;
    struct ldap_image_batch *batch = &s->photos.batch;
    uint64_t number = 0;

    if (entry->photo && !has_photo && (user || s->run->job->dry_run))
        photos_warn(s, entry);
    if (user && !has_photo)
        ldap_photos_remove(s, user);
    if (!has_photo || (user && (!user->home_cluster ||
                                read_item_number(s->run->view, span_text(user->address),
                                                 SPAN(DIRECTORY_PROFILE_PHOTO_DATA),
                                                 span_text(entry->photo->id), &number) == 1)))
        return;
    if (s->run->job->dry_run)
        s->photos.changed++;
    else if (user)
        batch->requests[batch->count++] =
            (struct ldap_image_request){.dn = entry->dn, .entry_id = entry->id};
}

enum ldap_photos_state ldap_photos_step(struct ldap_sync *s)
{
    struct ldap_sync_photos *p = &s->photos;

    if (p->batch.error.size > 0) {
        job_run_report(s->run, (struct job_item){0, "", NULL}, "error",
                       "the remaining photos cannot be read: %s", p->batch.error.data);
        return LDAP_PHOTOS_DONE;
    }
    if (p->is_fetched) {
        for (size_t size = 0; size < PHOTOS_STEP_SIZE && p->stored < p->batch.count;
             p->stored++) {
            photos_store(s, &p->batch.requests[p->stored]);
            size += p->batch.requests[p->stored].bytes.size;
        }
        if (p->stored < p->batch.count)
            return LDAP_PHOTOS_BUSY;
        ldap_image_clear(&p->batch);
        p->is_fetched = false;
        p->stored = 0;
    }
    for (size_t n = 0; n < LDAP_SYNC_STEP_USERS && s->position < s->fetch.user_count &&
                       p->batch.count < LDAP_IMAGE_BATCH_MAX && !job_run_is_full(s->run);
         n++)
        photos_compare(s, s->fetch.users[s->position++]);
    if (s->position < s->fetch.user_count && p->batch.count < LDAP_IMAGE_BATCH_MAX)
        return LDAP_PHOTOS_BUSY;
    if (p->batch.count == 0)
        return LDAP_PHOTOS_DONE;
    p->batch.config = &s->source.connection;
    p->batch.server = s->fetch.server;
    p->batch.schema = &s->fetch.schema;
    p->batch.cancel = &s->fetch.cancel;
    p->is_fetched = true;
    return LDAP_PHOTOS_FETCH;
}
