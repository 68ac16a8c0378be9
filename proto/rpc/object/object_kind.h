/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects, as data. A kind is one protobuf message and one row of this
 * form; storage, validation, references, gRPC and presencectl follow from the two
 * (presenced/admin/v1/object.proto has the conventions).
 *
 * A message begins with the fields name = 1, uuid = 2, version = 3 (uint64) and notice = 4. Its
 * other fields are string, repeated string, bool, uint32 or uint64, and each has an
 * object_field. An internal kind has no noun and no API; its message may hold anything after
 * the first four fields, and lists only the fields that are indexed or refer to objects.
 *
 * Immutable; threads: any. */
#pragma once

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "proto/rpc/rpc_table.h"

enum object_flag {
    OBJECT_REQUIRED = 1,
    OBJECT_SECRET = 2,    /* stored, never returned */
    OBJECT_PASSWORD = 4,  /* hashed for the kind's stage hook; neither stored nor returned */
    OBJECT_READ_ONLY = 8, /* set by the server */
    OBJECT_CREATE_ONLY = 16,
    OBJECT_UNIQUE = 32,  /* indexed; no two objects share a value (ASCII case is ignored) */
    OBJECT_INDEXED = 64, /* the same, values may repeat */
    OBJECT_COLUMN = 128, /* a column of `presencectl NOUN list` */
    OBJECT_FILE = 256,   /* may span lines; presencectl reads it from a file */
    OBJECT_TIME = 512,   /* microseconds since 1970, shown as a date */
    OBJECT_INPUT_ONLY =
        1024, /* the stage hook uses and clears it; presencectl does not show it */
    /* Decides where the kind's secrets are sent. A new value needs them again. */
    OBJECT_DESTINATION = 2048,
};

enum object_format {
    OBJECT_FORMAT_TEXT,
    OBJECT_FORMAT_HOST,   /* host name, FQDN, IPv4 or IPv6 address */
    OBJECT_FORMAT_DOMAIN, /* stored in lower case */
    OBJECT_FORMAT_MAIL,   /* user@domain */
    OBJECT_FORMAT_URI,    /* scheme:rest, without spaces */
    OBJECT_FORMAT_HOSTS,  /* up to OBJECT_HOSTS_MAX hosts, with commas between them */
    OBJECT_FORMAT_IMAGE,  /* data_image.h; with OBJECT_FILE */
};
enum { OBJECT_HOSTS_MAX = 4 };

enum { OBJECT_TEXT_MAX = 256, OBJECT_LIST_MAX = 16 }; /* where a field states no limit */

struct object_field {
    const char *name; /* in the message */
    const char *help; /* one sentence */
    unsigned flags;   /* enum object_flag */
    enum object_format format;
    uint64_t min, max;    /* of a number (max 0: any); max: also the bytes of a text */
    size_t count_max;     /* items of a repeated field */
    const char *choices;  /* "a|b|c"; matched without regard to case */
    const char *fallback; /* the default, as text */
    uint32_t refers;      /* kind id: the value is the name of such an object */
    const char *option;   /* of presencectl, without "--"; NULL: the name, with hyphens */
    /* The title of the form's section for this field and those after it. A title may recur. */
    const char *section;
    /* For a secret: the field that makes it necessary by having a value, and another secret
     * that will do instead. The kind's stage hook enforces this; `config apply` checks early.
     */
    const char *needed_with, *alternative;
};

/* The clusters that have a use for a kind. */
enum object_clusters { OBJECT_ON_ALL, OBJECT_ON_CENTRAL, OBJECT_ON_TELEPHONY };

struct object_kind {
    uint32_t id;         /* stored: never changed or reused */
    const char *noun;    /* of presencectl; NULL: an internal kind, with case-sensitive names */
    const char *title;   /* "service profile" */
    const char *service; /* "ServiceProfileService" */
    const ProtobufCMessageDescriptor *type, *request, *list; /* list NULL: a singleton */
    enum rpc_role read_role, write_role;
    const struct object_field *fields; /* the first one may describe "name" */
    size_t field_count;
    enum object_clusters clusters;
    bool has_test; /* its service has the method Test (connection_test.proto) */
};

struct object_kind_table {
    const struct object_kind *const *kinds;
    size_t count;
};

#define OBJECT_SINGLETON_NAME "default"

/* Declares a kind, and KIND_type as the type of its objects. The macros that read objects take
 * the kind's name, and check their arguments against that type. */
#define OBJECT_KIND_DECLARE(kind, Type)                                                        \
    typedef Type kind##_type;                                                                  \
    extern const struct object_kind kind

/* clang-format off */
/* `ret`, which must be the address of a pointer to an object of the kind. */
#define OBJECT_RET(kind, ret) _Generic(ret, kind##_type **: (ret), const kind##_type **: (ret))

/* Initializers for a kind, which check its declared type. An internal kind has
 * OBJECT_TYPE(kinds_ldap_job, admin__job), and the others have
 * OBJECT_MESSAGES(kinds_directory_domain, Domain, domain). */
#define OBJECT_TYPE(kind, message)                                                             \
    .type = _Generic(message##__init, void (*)(kind##_type *): &message##__descriptor)
/* clang-format on */
#define OBJECT_SINGLETON_MESSAGES(kind, Name, name)                                            \
    .service = #Name "Service", OBJECT_TYPE(kind, admin__##name),                              \
    .request = &admin__##name##_request__descriptor
#define OBJECT_MESSAGES(kind, Name, name)                                                      \
    OBJECT_SINGLETON_MESSAGES(kind, Name, name), .list = &admin__##name##_list__descriptor
#define OBJECT_FIELDS(array) .fields = (array), .field_count = COUNT_OF(array)
#define OBJECT_KINDS(array)  {.kinds = (array), .count = COUNT_OF(array)}

/* The nth of all kinds, or NULL after the last. */
const struct object_kind *object_kind_at(size_t n);

/* NULL when there is none. */
const struct object_kind *object_kind_by_id(uint32_t id);
const struct object_kind *object_kind_by_type(const ProtobufCMessageDescriptor *type);
const struct object_field *object_kind_field(const struct object_kind *kind, struct span name);

static inline bool object_kind_is_singleton(const struct object_kind *kind)
{
    return kind->noun && !kind->list;
}
