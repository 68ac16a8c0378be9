/* SPDX-License-Identifier: Apache-2.0 */
/* One SCIM request of a source whose token is accepted, while it is served.
 *
 * A source reaches only the users and groups that have its uuid in their keys. The first key of
 * a resource is that uuid. The others are "UUID ATTRIBUTE VALUE" in lower case, for filters.
 *
 * A function that returns false or NULL has set request->error, unless it says otherwise.
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/password_hash.h"
#include "cluster/services/object/object_batch.h"
#include "proto/rpc/object/kinds_scim.h"
#include "proto/scim/scim_patch.h"
#include "proto/scim/scim_value.h"
#include "replication/raft/read_index.h"

struct directory_saved_membership;
struct scim_request;
struct scim_request_step;
struct services_context;
struct statedb_view;

enum scim_request_method {
    SCIM_REQUEST_GET,
    SCIM_REQUEST_POST,
    SCIM_REQUEST_PUT,
    SCIM_REQUEST_PATCH,
    SCIM_REQUEST_DELETE,
};

/* Users or groups. */
struct scim_request_type {
    const struct scim_schema *schema;
    const struct object_kind *kind;
    const char *keys_field;
    const char *const *indexed; /* the attributes that have keys; ends with NULL */
    /* The store's key of the source's resource with this id. NULL without an error: none. */
    const char *(*find)(struct scim_request *r, const char *id);
    /* The resource with a store's key, as a new reference. NULL without an error: none. */
    json_t *(*read)(struct scim_request *r, struct span key, bool with_members);
    /* Carries out a method other than GET, and ends the request. */
    void (*change)(struct scim_request *r);
};

struct scim_request {
    /* Set by the caller, who zeroes the rest. The texts are borrowed. */
    struct services_context *services;
    enum scim_request_method method;
    struct span path; /* after the base URL and a '/' */
    struct span query, body;
    const char *base_url, *source_name;
    bool is_public;    /* it came to the public URL */
    bool is_confirmed; /* it carries out a removal that has waited */
    bool keeps_names;  /* the user has names that an administrator has just chosen */
    void (*done)(struct scim_request *r); /* called once */

    /* The response, which is complete at done(). */
    int status;
    json_t *reply;        /* may be NULL */
    const char *location; /* of a new resource; or NULL */
    struct scim_error error;

    /* For the audit trail. */
    const char *operation; /* "SCIM/ChangeUser"; NULL: the request only reads */
    const char *subject;   /* its userName or displayName; or NULL */
    struct strbuf users, remarks;

    struct arena arena;
    struct read_index_read read;
    const struct statedb_view *view;
    const Admin__ScimSource *source;
    const struct scim_request_type *type;
    const char *id; /* "": the path has none */
    struct scim_value_selection selection;
    json_t *input; /* the body of a POST or PUT */
    struct scim_patch patch;
    json_t *wanted;         /* the resource that follows from either */
    struct scim_error flaw; /* why a part of the request cannot be applied */
    struct object_batch batch;
    struct scim_request_step *steps, *last_step; /* proposed before the batch */
    void (*next)(struct scim_request *r);        /* after the batch */
    unsigned attempts;
    size_t users_kept, remarks_kept; /* bytes of those that are about committed changes */
    void *change;                    /* the type's */
    size_t member_count;             /* read so far */
    struct directory_saved_membership *saved; /* if has_saved */
    const char *saved_group; /* the ID of the group that they cover; NULL: all groups */
    bool has_saved;
};

void scim_request_done(struct scim_request *r);

/* The name of a change in the audit trail. */
const char *scim_request_operation(const struct scim_request *r);

/* Ends the request with its error if it has one, or else with this status and r->reply. */
void scim_request_end(struct scim_request *r, int status);

/* Ends a request with the resource that has this id. */
void scim_request_end_with(struct scim_request *r, const char *id);

/* These set the error and return false. */
bool scim_request_fail_store(struct scim_request *r, int rc);
bool scim_request_fail_missing(struct scim_request *r);
bool scim_request_fail_rule(struct scim_request *r, const struct object_error *error);

/* Adds a command, which is proposed before r->batch. What it points to must be in r->arena. */
void scim_request_queue(struct scim_request *r, const Store__Command *command);

/* Makes room in r->batch, so that a request can have any number of operations. */
void scim_request_make_room(struct scim_request *r);

/* Proposes the queued commands and r->batch, one after the other, and then calls next(). If
 * another change came first, it calls the type's change() again. After an error it ends the
 * request. */
void scim_request_commit(struct scim_request *r, void (*next)(struct scim_request *r));

/* Forgets what is staged or queued, and the remarks about it. */
void scim_request_discard(struct scim_request *r);

/* Adds to the remarks of the audit record, which are cut at some length. */
void scim_request_remark(struct scim_request *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void scim_request_note_user(struct scim_request *r, const char *address);

/* ---- Resources -------------------------------------------------------------------------- */

/* The resource that a POST, PUT or PATCH asks for, as a new reference. It leaves out the parts
 * of a change that are invalid, and sets r->flaw for them. former is NULL for a new resource.
 */
json_t *scim_request_wanted(struct scim_request *r, const json_t *former);

/* In the request's arena. */
char *scim_request_key(struct scim_request *r, const char *attribute, const char *value);
size_t scim_request_keys(struct scim_request *r, const json_t *resource, char ***ret_keys);

/* The text to store for a resource: `former_text` if nothing has changed, otherwise with new
 * times. `former_text` is "" for a new resource. */
char *scim_request_pack(struct scim_request *r, json_t *resource, char *former_text);

/* The reverse, with `id` and `meta`, as a new reference. */
json_t *scim_request_unpack(struct scim_request *r, const char *text, const char *id);
