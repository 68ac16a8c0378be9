/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_convert.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "cluster/services/directory/directory_home.h"
#include "node/soap/axl/axl_record.h"
#include "proto/http/http_params.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/object/object_value.h"

void axl_convert_write_status(const struct axl_output *out, const struct axl_tag *tag)
{
    (void)axl_record_add(out->arena, out->record, tag->name,
                         object_value_is_empty(out->object, tag->field) ? "1" : "2");
}

bool axl_convert_read_directory(struct axl_input *in, const struct axl_tag *tag,
                                const struct xml_node *element)
{
    struct axl_call *call = in->call;
    const bool is_switch = strcmp(tag->field, "convert_to_local") == 0;
    const struct span uuid = xml_node_attr(element, "uuid");
    const char *text = axl_call_text(element);
    const int boolean = is_switch ? object_value_boolean(span_text(text)) : -1;
    Admin__LdapDirectory *directory = NULL;
    Admin__EndUser *user = NULL;
    struct object_error error;

    if (in->parent != call->arguments || boolean == 0)
        return true; /* a sync links a new user by the user ID */
    if (!text[0] && uuid.size > 0)
        text = axl_call_uuid(call->arena, uuid.ptr);
    if (!text[0] || boolean == 1)
        return axl_entity_set(in, tag->name, "convert_to_local", "true");
    if (directory_home_local(axl_call_view(call), span_text(axl_call_target(call, "userid")),
                             call->arena, &user, &error) != 1)
        return true; /* the update reports it */
    if (OBJECT_READ(axl_call_view(call), kinds_ldap_directory, span_text(text), call->arena,
                    &directory) == 1)
        text = directory->name;
    if (strcasecmp(text, user->ldap_directory) != 0)
        return axl_call_fail(call, AXL_INVALID_VALUE,
                             "%s: only a sync assigns a user to an LDAP directory; an empty "
                             "tag makes the user local",
                             tag->name);
    return !is_switch || axl_entity_set(in, tag->name, "convert_to_local", "true");
}

bool axl_convert_read_policy(struct axl_input *in, const struct axl_tag *tag,
                             const struct xml_node *element)
{
    static const char *const refused[][2] = {
        {"pwdCredLockedByAdministrator", "disable the user with presencectl"},
        {"pwdResetHackCount", "use presencectl login unblock"},
        {"pwdCredUserCantChange", "users can always change a local password"},
        {"pwdCredUserMustChange", "passwords do not expire"}};

    for (size_t i = 0; i < COUNT_OF(refused); i++)
        if (object_value_boolean(span_text(axl_call_child_text(element, refused[i][0]))) == 1)
            return axl_call_fail(in->call, AXL_INVALID_VALUE, "%s/%s is not supported: %s",
                                 tag->name, refused[i][0], refused[i][1]);
    if (axl_entity_has_value(xml_node_child(element, "pwdCredPolicyName", NULL)))
        in->dropped = "pwdCredPolicyName";
    if (object_value_boolean(span_text(axl_call_child_text(element, "pwdCredDoesNotExpire"))) ==
        0)
        in->dropped = "pwdCredDoesNotExpire";
    return true;
}

/* ---- The LDAP schedule ------------------------------------------------------------------ */

bool axl_convert_read_time(struct axl_input *in, const struct axl_tag *tag,
                           const struct xml_node *element)
{
    CLEANUP(strbuf_done) struct strbuf time = {0};
    const char *text = axl_call_text(element);
    strbuf_printf(&time, "%s%s", text[0] && strcspn(text, "-") == 2 ? "20" : "", text);
    return axl_entity_set(in, tag->name, tag->field, strbuf_span(&time).ptr);
}

void axl_convert_write_repeatable(const struct axl_output *out, const struct axl_tag *tag)
{
    (void)axl_record_add(out->arena, out->record, tag->name,
                         object_value_is_empty(out->object, tag->field) ? "false" : "true");
}

bool axl_convert_read_repeatable(struct axl_input *in, const struct axl_tag *tag,
                                 const struct xml_node *element)
{
    const char *text = axl_call_text(element);
    const int repeats = object_value_boolean(span_text(text));
    if (text[0] && repeats < 0)
        return axl_call_fail(in->call, AXL_INVALID_VALUE, "repeatable must be true or false");
    if (repeats == 1 && !axl_call_child_text(in->parent, "intervalValue")[0])
        return axl_call_fail(in->call, AXL_INVALID_VALUE, "repeatable needs an intervalValue");
    return repeats != 0 || axl_entity_set(in, tag->name, tag->field, "0");
}

bool axl_convert_read_interval(struct axl_input *in, const struct axl_tag *tag,
                               const struct xml_node *element)
{
    const char *text = axl_call_text(element);
    const char *repeatable = axl_call_child_text(in->parent, "repeatable");
    return !text[0] || object_value_boolean(span_text(repeatable)) == 0 ||
           axl_entity_set(in, tag->name, tag->field, text);
}

/* ---- LDAP servers ----------------------------------------------------------------------- */

struct axl_convert_server axl_convert_server(const void *owner, const char *uri,
                                             struct arena *arena)
{
    const bool is_ldaps = strncasecmp(uri, "ldaps:", 6) == 0;
    const char *slashes = strstr(uri, "://");
    const char *host = slashes ? slashes + 3 : uri;
    const bool is_ipv6 = host[0] == '[';
    host += is_ipv6;
    const size_t size = strcspn(host, is_ipv6 ? "]" : ":/");
    const char *colon = strchr(host + size, ':');
    const struct span port = colon      ? span_of(colon + 1, strcspn(colon + 1, "/"))
                             : is_ldaps ? SPAN("636")
                                        : SPAN("389");
    return (struct axl_convert_server){arena_text(arena, span_of(host, size)),
                                       arena_text(arena, port),
                                       is_ldaps || object_value_is_empty(owner, "plaintext")};
}

void axl_convert_write_servers(const struct axl_output *out, const struct axl_tag *tag)
{
    struct arena *arena = out->arena;
    struct xml_node *servers = axl_record_add(arena, out->record, tag->name, NULL);
    for (size_t n = 0; n < object_value_count(out->object, tag->field); n++) {
        const struct axl_convert_server parts = axl_convert_server(
            out->object, object_value_text(out->object, tag->field, n, arena), arena);
        struct xml_node *server = axl_record_add(arena, servers, "server", NULL);
        (void)axl_record_add(arena, server, "hostName", parts.host);
        (void)axl_record_add(arena, server, "ldapPortNumber", parts.port);
        (void)axl_record_add(arena, server, "sslEnabled", parts.has_tls ? "true" : "false");
    }
}

/* 1 or 0, or -1 for an invalid value. */
static int axl_server_tls(const struct xml_node *server)
{
    const char *text = axl_call_child_text(server, "sslEnabled");
    return text[0] ? object_value_boolean(span_text(text)) : 0;
}

static bool axl_read_server(struct axl_input *in, const struct axl_tag *tag,
                            const struct xml_node *server, bool has_plaintext)
{
    const char *host = axl_call_child_text(server, "hostName");
    const char *port_text = axl_call_child_text(server, "ldapPortNumber");
    const int tls = axl_server_tls(server);
    uint32_t port = tls ? 636 : 389;
    CLEANUP(strbuf_done) struct strbuf uri = {0};
    if (tls < 0)
        return axl_call_fail(in->call, AXL_INVALID_VALUE, "sslEnabled must be true or false");
    if (port_text[0] &&
        (decimal_u32(span_text(port_text), &port) < 0 || port == 0 || port > UINT16_MAX))
        return axl_call_fail(in->call, AXL_INVALID_VALUE, "ldapPortNumber must be 1 to 65535");
    if (host[strcspn(host, "/?#@ ")])
        return axl_call_fail(in->call, AXL_INVALID_VALUE,
                             "hostName must be a host name or an IP address");
    /* On the standard plain ports, TLS can only mean StartTLS. */
    const bool is_starttls = !has_plaintext && (port == 389 || port == 3268);
    http_params_origin(&uri, tls && !is_starttls ? "ldaps" : "ldap", host, port);
    return axl_entity_set(in, tag->name, tag->field, uri.data);
}

bool axl_convert_read_servers(struct axl_input *in, const struct axl_tag *tag,
                              const struct xml_node *element)
{
    bool has_plaintext = false;
    for (const struct xml_node *server = xml_node_child(element, "server", NULL); server;
         server = xml_node_next(server, "server", NULL))
        has_plaintext |= axl_call_child_text(server, "hostName")[0] && !axl_server_tls(server);
    for (const struct xml_node *server = xml_node_child(element, "server", NULL); server;
         server = xml_node_next(server, "server", NULL))
        if (axl_call_child_text(server, "hostName")[0] &&
            !axl_read_server(in, tag, server, has_plaintext))
            return false;
    return axl_entity_set(in, tag->name, tag->field, "") &&
           axl_entity_set(in, tag->name, "plaintext", has_plaintext ? "true" : "false");
}

void axl_convert_write_attribute(const struct axl_output *out, const struct axl_tag *tag)
{
    const size_t size = strlen(tag->field);
    const char *attribute = "";
    for (size_t n = 0; n < object_value_count(out->object, "attribute_map"); n++) {
        const char *entry = object_value_text(out->object, "attribute_map", n, out->arena);
        if (strncmp(entry, tag->field, size) == 0 && entry[size] == '=')
            attribute = entry + size + 1;
    }
    (void)axl_record_add(out->arena, out->record, tag->name, attribute);
}

bool axl_convert_read_attribute(struct axl_input *in, const struct axl_tag *tag,
                                const struct xml_node *element)
{
    CLEANUP(strbuf_done) struct strbuf entry = {0};
    if (!axl_call_text(element)[0])
        return true;
    if (in->parent == in->call->arguments) /* it would replace the whole map */
        return axl_call_fail(in->call, AXL_INVALID_VALUE, "%s cannot be updated", tag->name);
    strbuf_printf(&entry, "%s=%s", tag->field, axl_call_text(element));
    return axl_entity_set(in, tag->name, "attribute_map", entry.data);
}

/* ---- Service profiles ------------------------------------------------------------------- */

static const char *const axl_ranks[KINDS_TELEPHONY_RANKS] = {"primary", "secondary",
                                                             "tertiary"};

void axl_convert_write_sections(const struct axl_output *out, const struct axl_tag *tag)
{
    struct xml_node *infos = axl_record_add(out->arena, out->record, tag->name, NULL);
    for (const struct kinds_telephony_section *s = kinds_telephony_sections; s->type; s++) {
        const char *names[KINDS_TELEPHONY_RANKS];
        if (kinds_telephony_section_services(out->object, s, names) == 0)
            continue;
        struct xml_node *info = axl_record_add(out->arena, infos, "serviceProfileInfo", NULL);
        (void)axl_record_add(out->arena, info, "profileName", s->axl_name);
        for (size_t i = 0; i < KINDS_TELEPHONY_RANKS; i++)
            (void)axl_record_add(out->arena, info, axl_ranks[i], names[i]);
    }
}

static bool axl_read_section(struct axl_input *in, const struct xml_node *info)
{
    const char *name = axl_call_child_text(info, "profileName");
    const struct kinds_telephony_section *s = kinds_telephony_sections;
    const char *verification = axl_call_child_text(info, "serverCertificateVerification");
    if (axl_entity_has_value(xml_node_child(info, "serviceProfileXml", NULL)) ||
        (verification[0] && strcasecmp(verification, "Any") != 0))
        return axl_call_fail(in->call, AXL_INVALID_VALUE,
                             "serviceProfileXml and serverCertificateVerification are not "
                             "supported: a profile holds only its servers");
    while (s->type && strcasecmp(s->axl_name, name) != 0 && strcasecmp(s->type, name) != 0)
        s++;
    if (!s->type && !axl_call_child_text(info, "primary")[0])
        return true;
    if (!s->type)
        return axl_call_fail(in->call, AXL_INVALID_VALUE,
                             "profileName \"%.100s\" is unknown; for IM use \"%s\"", name,
                             kinds_telephony_sections[0].axl_name);
    for (size_t i = 0; i < KINDS_TELEPHONY_RANKS; i++)
        if (!axl_entity_set(in, axl_ranks[i], s->fields[s->fields[1] ? i : 0],
                            axl_call_child_text(info, axl_ranks[i])))
            return false;
    return true;
}

/* Sections that the request does not mention stay as they are. */
bool axl_convert_read_sections(struct axl_input *in, const struct axl_tag *tag,
                               const struct xml_node *element)
{
    if (axl_entity_has_value(
            xml_node_child(element, "jabberClientConfigurationProfileInfo", NULL)))
        return axl_call_fail(in->call, AXL_INVALID_VALUE,
                             "%s/jabberClientConfigurationProfileInfo is not supported",
                             tag->name);
    for (const struct xml_node *info = xml_node_child(element, "serviceProfileInfo", NULL);
         info; info = xml_node_next(info, "serviceProfileInfo", NULL))
        if (!axl_read_section(in, info))
            return false;
    return true;
}
