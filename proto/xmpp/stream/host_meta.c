/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/host_meta.h"

#include "proto/xml/xml_writer.h"

void host_meta_uri(struct strbuf *out, const char *scheme, struct span host, unsigned port,
                   const char *path)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "-._~[]:";
    strbuf_printf(out, "%s://", scheme);
    for (size_t i = 0; i < host.size; i++) {
        const char c = host.ptr[i];
        if (c && strchr(plain, c))
            strbuf_add_byte(out, c);
        else
            strbuf_printf(out, "%%%02X", (unsigned)(unsigned char)c);
    }
    strbuf_printf(out, ":%u%s", port, path);
}

void host_meta_xrd(struct strbuf *out, const struct host_meta_link *links, size_t count)
{
    strbuf_add_text(out, "<?xml version='1.0' encoding='utf-8'?>\n"
                         "<XRD xmlns='http://docs.oasis-open.org/ns/xri/xrd-1.0'>\n");
    for (size_t i = 0; i < count; i++) {
        strbuf_printf(out, "  <Link rel='%s'", links[i].kind);
        xml_writer_attr(out, "href", links[i].uri);
        strbuf_add_text(out, "/>\n");
    }
    strbuf_add_text(out, "</XRD>\n");
}

void host_meta_json(struct strbuf *out, const struct host_meta_link *links, size_t count)
{
    strbuf_add_text(out, "{\"links\": [");
    for (size_t i = 0; i < count; i++) /* URIs need no JSON escaping */
        strbuf_printf(out, "%s\n  {\"rel\": \"%s\", \"href\": \"%.*s\"}", i ? "," : "",
                      links[i].kind, SPAN_ARG(links[i].uri));
    strbuf_add_text(out, "\n]}\n");
}
