/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/xmpp_features.h"

#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"

static const char before_bind[] = "<bind xmlns='" XMPP_NS_BIND "'/>"
                                  "<session xmlns='" XMPP_NS_SESSION "'><optional/></session>";
static const char acks[] = "<sm xmlns='" XMPP_NS_SM "'/>";
static const char always[] = "<csi xmlns='" XMPP_NS_CSI "'/>"
                             "<ver xmlns='" XMPP_NS_ROSTERVER "'/>"
                             "<sub xmlns='" XMPP_NS_PREAPPROVAL "'/>";

static void features_open(struct strbuf *out)
{
    strbuf_add_text(out, "<stream:features>");
}

static void add_limits(struct strbuf *out, const struct xmpp_stream_config *config,
                       size_t bytes_max)
{
    strbuf_add_text(out, "<limits xmlns='" XMPP_NS_LIMITS "'><max-bytes>");
    strbuf_add_number(out, bytes_max);
    strbuf_add_text(out, "</max-bytes>");
    if (config->idle_seconds)
        strbuf_printf(out, "<idle-seconds>%u</idle-seconds>", config->idle_seconds);
    strbuf_add_text(out, "</limits>");
}

static void add_caps(struct strbuf *out, const struct xmpp_stream_config *config)
{
    if (config->caps_ver.size == 0)
        return;
    strbuf_add_text(out, "<c xmlns='" XMPP_NS_CAPS "' hash='sha-1'");
    xml_writer_attr(out, "node", config->caps_node);
    xml_writer_attr(out, "ver", config->caps_ver);
    strbuf_add_text(out, "/>");
}

static void features_close(struct strbuf *out)
{
    strbuf_add_text(out, "</stream:features>");
}

void xmpp_features_plain(struct strbuf *out, const struct xmpp_stream_config *config)
{
    features_open(out);
    strbuf_add_text(out, "<starttls xmlns='" XMPP_NS_TLS "'><required/></starttls>");
    add_limits(out, config, config->sign_in_max);
    features_close(out);
}

static void add_names(struct strbuf *out, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        strbuf_printf(out, "<mechanism>%s</mechanism>", names[i]);
}

/* XEP-0388, 2.1: the same mechanisms, plus the inline features (XEP-0386, XEP-0198, XEP-0484).
 * TLS early data is not accepted, so tls-0rtt is not offered. */
static void add_sasl2(struct strbuf *out, const struct xmpp_stream_offer *offer)
{
    if (offer->mechanism_count == 0)
        return;
    strbuf_add_text(out, "<authentication xmlns='" XMPP_NS_SASL2 "'>");
    add_names(out, offer->mechanisms, offer->mechanism_count);
    strbuf_add_text(out, "<inline><bind xmlns='" XMPP_NS_BIND2 "'><inline>"
                         "<feature var='" XMPP_NS_CARBONS "'/>"
                         "<feature var='" XMPP_NS_CSI "'/>"
                         "<feature var='" XMPP_NS_SM "'/></inline></bind>"
                         "<sm xmlns='" XMPP_NS_SM "'/>");
    if (offer->token_count) {
        strbuf_add_text(out, "<fast xmlns='" XMPP_NS_FAST "'>");
        add_names(out, offer->tokens, offer->token_count);
        strbuf_add_text(out, "</fast>");
    }
    strbuf_add_text(out, "</inline></authentication>");
}

static void add_mechanisms(struct strbuf *out, const struct xmpp_stream_offer *offer)
{
    if (offer->mechanism_count == 0)
        return;
    strbuf_add_text(out, "<mechanisms xmlns='" XMPP_NS_SASL "'>");
    add_names(out, offer->mechanisms, offer->mechanism_count);
    for (size_t i = 0; i < offer->home_count; i++)
        strbuf_printf(out, "<hostname xmlns='" XMPP_NS_HOSTNAME "'>%s</hostname>",
                      offer->homes[i]);
    strbuf_add_text(out, "</mechanisms>");
}

static void add_bindings(struct strbuf *out, const struct xmpp_stream_offer *offer)
{
    if (offer->binding_count == 0)
        return;
    strbuf_add_text(out, "<sasl-channel-binding xmlns='" XMPP_NS_SASL_CB "'>");
    for (size_t i = 0; i < offer->binding_count; i++)
        strbuf_printf(out, "<channel-binding type='%s'/>", offer->bindings[i]);
    strbuf_add_text(out, "</sasl-channel-binding>");
}

void xmpp_features_sign_in(struct strbuf *out, const struct xmpp_stream_config *config,
                           const struct xmpp_stream_offer *offer)
{
    features_open(out);
    add_mechanisms(out, offer);
    add_sasl2(out, offer);
    add_bindings(out, offer);
    if (offer->has_registration)
        strbuf_add_text(out, "<register xmlns='" XMPP_NS_REGISTER_FEATURE "'/>");
    add_limits(out, config, config->sign_in_max);
    add_caps(out, config);
    features_close(out);
}

static void add_rest(struct strbuf *out, const struct xmpp_stream_config *config)
{
    strbuf_add_text(out, always);
    add_limits(out, config, config->stanza_max);
    add_caps(out, config);
    features_close(out);
}

void xmpp_features_signed_in(struct strbuf *out, const struct xmpp_stream_config *config)
{
    features_open(out);
    strbuf_add_text(out, before_bind);
    strbuf_add_text(out, acks);
    add_rest(out, config);
}

void xmpp_features_bound(struct strbuf *out, const struct xmpp_stream_config *config,
                         bool can_enable_acks)
{
    features_open(out);
    if (can_enable_acks)
        strbuf_add_text(out, acks);
    add_rest(out, config);
}
