/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/scim/scim_schema.h"

#include <strings.h>

#define SCHEMA_TEXT(text) {.name = (text)}

static const struct scim_schema_attribute schema_meta[] = {
    SCHEMA_TEXT("resourceType"),
    SCHEMA_TEXT("created"),
    SCHEMA_TEXT("lastModified"),
    SCHEMA_TEXT("location"),
    {0},
};

static const struct scim_schema_attribute schema_name[] = {
    SCHEMA_TEXT("formatted"),
    SCHEMA_TEXT("familyName"),
    SCHEMA_TEXT("givenName"),
    SCHEMA_TEXT("middleName"),
    SCHEMA_TEXT("honorificPrefix"),
    SCHEMA_TEXT("honorificSuffix"),
    {0},
};

static const struct scim_schema_attribute schema_item[] = {
    {"value", SCIM_SCHEMA_NAME, NULL},
    SCHEMA_TEXT("display"),
    SCHEMA_TEXT("type"),
    {"primary", SCIM_SCHEMA_BOOLEAN, NULL},
    {0},
};

static const struct scim_schema_attribute schema_address[] = {
    SCHEMA_TEXT("formatted"),
    SCHEMA_TEXT("streetAddress"),
    SCHEMA_TEXT("locality"),
    SCHEMA_TEXT("region"),
    SCHEMA_TEXT("postalCode"),
    SCHEMA_TEXT("country"),
    SCHEMA_TEXT("type"),
    {"primary", SCIM_SCHEMA_BOOLEAN, NULL},
    {0},
};

static const struct scim_schema_attribute schema_manager[] = {
    {"value", SCIM_SCHEMA_NAME, NULL},
    {"$ref", SCIM_SCHEMA_USER_URL, NULL},
    {0},
};

static const struct scim_schema_attribute schema_enterprise[] = {
    SCHEMA_TEXT("employeeNumber"),
    SCHEMA_TEXT("costCenter"),
    SCHEMA_TEXT("organization"),
    SCHEMA_TEXT("division"),
    SCHEMA_TEXT("department"),
    {"manager", 0, schema_manager},
    {0},
};

static const struct scim_schema_attribute schema_user[] = {
    {"id", SCIM_SCHEMA_COMMON | SCIM_SCHEMA_READ_ONLY | SCIM_SCHEMA_EXACT, NULL},
    {"externalId", SCIM_SCHEMA_COMMON | SCIM_SCHEMA_NAME | SCIM_SCHEMA_EXACT, NULL},
    {"meta", SCIM_SCHEMA_COMMON | SCIM_SCHEMA_READ_ONLY, schema_meta},
    {"userName", SCIM_SCHEMA_REQUIRED | SCIM_SCHEMA_UNIQUE | SCIM_SCHEMA_NAME, NULL},
    {"name", 0, schema_name},
    SCHEMA_TEXT("displayName"),
    SCHEMA_TEXT("nickName"),
    SCHEMA_TEXT("profileUrl"),
    SCHEMA_TEXT("title"),
    SCHEMA_TEXT("userType"),
    SCHEMA_TEXT("preferredLanguage"),
    SCHEMA_TEXT("locale"),
    SCHEMA_TEXT("timezone"),
    {"active", SCIM_SCHEMA_BOOLEAN, NULL},
    {"password", SCIM_SCHEMA_WRITE_ONLY | SCIM_SCHEMA_EXACT, NULL},
    {"emails", SCIM_SCHEMA_MULTI, schema_item},
    {"phoneNumbers", SCIM_SCHEMA_MULTI, schema_item},
    {"ims", SCIM_SCHEMA_MULTI, schema_item},
    {"addresses", SCIM_SCHEMA_MULTI, schema_address},
    {"entitlements", SCIM_SCHEMA_MULTI, schema_item},
    {"roles", SCIM_SCHEMA_MULTI, schema_item},
    {SCIM_SCHEMA_ENTERPRISE, SCIM_SCHEMA_COMMON, schema_enterprise},
    {0},
};

static const struct scim_schema_attribute schema_member[] = {
    {"value", SCIM_SCHEMA_REQUIRED | SCIM_SCHEMA_NAME | SCIM_SCHEMA_EXACT, NULL},
    {"$ref", SCIM_SCHEMA_USER_URL, NULL},
    {"type", SCIM_SCHEMA_USER_TYPE, NULL},
    {0},
};

static const struct scim_schema_attribute schema_group[] = {
    {"id", SCIM_SCHEMA_COMMON | SCIM_SCHEMA_READ_ONLY | SCIM_SCHEMA_EXACT, NULL},
    {"externalId", SCIM_SCHEMA_COMMON | SCIM_SCHEMA_NAME | SCIM_SCHEMA_EXACT, NULL},
    {"meta", SCIM_SCHEMA_COMMON | SCIM_SCHEMA_READ_ONLY, schema_meta},
    {"displayName", SCIM_SCHEMA_REQUIRED | SCIM_SCHEMA_UNIQUE | SCIM_SCHEMA_NAME, NULL},
    {"members", SCIM_SCHEMA_MULTI | SCIM_SCHEMA_UNLIMITED, schema_member},
    {0},
};

const struct scim_schema scim_schema_user = {
    "User", "Users", "urn:ietf:params:scim:schemas:core:2.0:User", schema_user};
const struct scim_schema scim_schema_group = {
    "Group", "Groups", "urn:ietf:params:scim:schemas:core:2.0:Group", schema_group};

bool scim_schema_is_name(struct span text, const char *name)
{
    return text.size > 0 && text.size == strlen(name) &&
           strncasecmp(text.ptr, name, text.size) == 0;
}

const struct scim_schema_attribute *scim_schema_find(const struct scim_schema_attribute *list,
                                                     struct span name)
{
    for (; list && list->name; list++)
        if (scim_schema_is_name(name, list->name))
            return list;
    return NULL;
}

/* Takes "URN:" off the text. */
static bool schema_take_urn(struct span *text, const char *urn)
{
    const size_t size = strlen(urn);

    if (text->size <= size || text->ptr[size] != ':' ||
        !scim_schema_is_name(span_first(*text, size), urn))
        return false;
    *text = span_from(*text, size + 1);
    return true;
}

bool scim_schema_resolve(const struct scim_schema *schema, struct span text,
                         struct scim_schema_path *ret_path)
{
    const struct scim_schema_attribute *list = schema->attributes;
    const struct scim_schema_attribute *extension =
        scim_schema_find(list, SPAN(SCIM_SCHEMA_ENTERPRISE));

    *ret_path = (struct scim_schema_path){.at = {scim_schema_find(list, text)}, .count = 1};
    if (ret_path->at[0])
        return true;
    ret_path->count = 0;
    if (!schema_take_urn(&text, schema->urn) && extension &&
        (schema_take_urn(&text, extension->name) ||
         scim_schema_find(extension->parts, span_first(text, span_index(text, '.'))))) {
        ret_path->at[ret_path->count++] = extension;
        list = extension->parts;
    }
    while (ret_path->count < SCIM_SCHEMA_DEPTH_MAX) {
        const size_t dot = span_index(text, '.');
        const struct scim_schema_attribute *found =
            scim_schema_find(list, span_first(text, dot));
        if (!found)
            break;
        ret_path->at[ret_path->count++] = found;
        if (dot == text.size)
            return true;
        list = found->parts;
        text = span_from(text, dot + 1);
    }
    return false;
}
