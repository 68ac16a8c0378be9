/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/oauth/oauth_page.h"

#include "base/util/cleanup.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_branding.h"

static const struct page_texts {
    const char *language, *sign_in, *continue_to, *username, *password;
} page_english = {"en", "Sign in", "to continue to", "User ID or address", "Password"},
  page_korean = {"ko", "로그인", "애플리케이션:", "사용자 ID 또는 주소", "비밀번호"};

/* The look of the web client's login (node/xmpp/web/chat/style/base.css). The web views of
 * native clients may lack light-dark(). */
static const char page_head[] =
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<style>\n"
    ":root{color-scheme:light dark;--surface:#fff;--side:#f4f6f9;--text:#1b2330;"
    "--muted:#566172;--line:#e0e4eb;--edge:#8a94a5;--accent:#2457c5;--bad:#b01f24;"
    "--bad-soft:#fdecec}\n"
    "@media(prefers-color-scheme:dark){:root{--surface:#171b22;--side:#11141a;--text:#e5e9f0;"
    "--muted:#a2adbd;--line:#2c3441;--edge:#657083;--accent:#8db1ff;--bad:#ff9b9b;"
    "--bad-soft:#421b1d}}\n"
    "*{box-sizing:border-box;margin:0;overflow-wrap:anywhere;word-break:keep-all}\n"
    "body{display:grid;place-items:center;min-height:100vh;padding:20px;color:var(--text);"
    "background:var(--side);font:14px/1.4 Inter,system-ui,'Segoe UI','Apple SD Gothic Neo',"
    "'Malgun Gothic','Noto Sans CJK KR',sans-serif}\n"
    "main{display:grid;gap:16px;width:100%;max-width:380px;padding:34px 32px;"
    "background:var(--surface);border:1px solid var(--line);border-radius:16px}\n"
    "header{display:grid;gap:8px;justify-items:center}header,h1,h1+p{text-align:center}\n"
    "header,h1,label,button{font-weight:600}h1{font-size:22px}\n"
    "img{height:64px;max-width:100%;padding:6px;object-fit:contain;background:#fff}\n"
    "img,input,button,[role=alert]{border-radius:8px}\n"
    "input,button{width:100%;padding:8px 11px;font-family:inherit;font-size:inherit}\n"
    "input{margin:5px 0 16px;line-height:1.4;color:inherit;background:none;"
    "border:1px solid var(--edge)}\n"
    "button{min-height:40px;color:var(--surface);background:var(--accent);border:0;"
    "cursor:pointer;outline-offset:2px}:focus-visible{outline:2px solid var(--accent)}\n"
    "[role=alert]{padding:9px 12px;color:var(--bad);background:var(--bad-soft)}\n"
    "pre,small{white-space:pre-wrap;font-size:12.5px;color:var(--muted)}\n"
    "@media(max-width:700px){body{font-size:15px}input{font-size:16px}}\n"
    "</style></head>\n<body><main><header>";

static const char page_icon[] =
    "<svg viewBox=\"0 0 32 32\" width=\"52\" aria-hidden=\"true\"><path fill=\"#2457c5\" "
    "d=\"M6 3h20a4 4 0 0 1 4 4v13a4 4 0 0 1-4 4H14l-7 6v-6H6a4 4 0 0 1-4-4V7a4 4 0 0 1 4-4z\"/>"
    "<circle cx=\"16\" cy=\"13.5\" r=\"5\" fill=\"#7be3a4\"/></svg>";

/* Appends markup, then a value as text that is safe in content and in a quoted attribute. */
static void page_add_escaped(struct strbuf *out, const char *markup, const char *value)
{
    strbuf_add_text(out, markup);
    for (const char *c = value; *c; c++) {
        if (strchr("<>&\"'", *c) || (unsigned char)*c < ' ')
            strbuf_printf(out, "&#%d;", *c);
        else
            strbuf_add_byte(out, *c);
    }
}

/* Returns the login notice. */
static const char *page_begin(struct strbuf *out, struct oauth_call *call,
                              const struct page_texts *texts)
{
    static const Admin__Branding none = ADMIN__BRANDING__INIT;
    const Admin__Branding *branding = NULL;

    if (OBJECT_READ(call->view, kinds_branding, SPAN(""), call->arena, &branding) != 1)
        branding = &none;
    strbuf_printf(out,
                  "<!DOCTYPE html>\n<html lang=\"%s\"><head><meta charset=\"utf-8\">\n"
                  "<title>%s</title>\n%s",
                  texts->language, texts->sign_in, page_head);
    if (branding->logo[0])
        page_add_escaped(out, "<img alt=\"\" src=\"", branding->logo);
    page_add_escaped(out, branding->logo[0] ? "\">" : page_icon, branding->company);
    strbuf_add_text(out, "</header>\n");
    return branding->login_notice;
}

static void page_send(struct httpd_request *request, int status, const struct strbuf *out)
{
    httpd_add_header(request, "content-security-policy",
                     SPAN("default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; "
                          "img-src data:; frame-ancestors 'none'"));
    httpd_add_header(request, "x-frame-options", SPAN("DENY"));
    /* With no-referrer, browsers would send "Origin: null" with the form. */
    httpd_add_header(request, "referrer-policy", SPAN("same-origin"));
    httpd_reply(request, status, "text/html; charset=utf-8", strbuf_span(out));
}

void oauth_page_reply(struct oauth_call *call, int status, const struct oauth_page *page)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct page_texts *texts = page->is_korean ? &page_korean : &page_english;
    const bool has_name = page->username[0] != '\0';
    const char *notice = page_begin(&out, call, texts);
    strbuf_printf(&out, "<h1>%s</h1>\n<p>%s ", texts->sign_in, texts->continue_to);
    page_add_escaped(&out, "<strong>", page->client);
    strbuf_add_text(&out, "</strong></p>\n");
    if (page->error[0]) {
        page_add_escaped(&out, "<p role=\"alert\">", page->error);
        strbuf_add_text(&out, "</p>\n");
    }
    /* The relative action also works behind a proxy that adds a path prefix. */
    strbuf_add_text(&out, "<form method=\"post\" action=\"authorize\">\n");
    for (size_t i = 0; i < page->hidden_count; i++) {
        if (!page->hidden[i].value[0])
            continue;
        page_add_escaped(&out, "<input type=\"hidden\" name=\"", page->hidden[i].name);
        page_add_escaped(&out, "\" value=\"", page->hidden[i].value);
        strbuf_add_text(&out, "\">\n");
    }
    strbuf_printf(&out,
                  "<label for=\"username\">%s</label>\n"
                  "<input id=\"username\" name=\"username\" autocomplete=\"username\" "
                  "autocapitalize=\"none\" required%s",
                  texts->username, has_name ? "" : " autofocus");
    page_add_escaped(&out, " value=\"", page->username);
    strbuf_printf(&out,
                  "\">\n<label for=\"password\">%s</label>\n"
                  "<input id=\"password\" name=\"password\" type=\"password\" "
                  "autocomplete=\"current-password\" required%s>\n"
                  "<button type=\"submit\">%s</button>\n</form>",
                  texts->password, has_name ? " autofocus" : "", texts->sign_in);
    if (notice[0])
        page_add_escaped(&out, "<small>", notice);
    strbuf_printf(&out, "%s</main></body></html>\n", notice[0] ? "</small>" : "");
    page_send(call->http, status, &out);
}

void oauth_page_notice(struct oauth_call *call, int status, const char *title, const char *text,
                       const char *details)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)page_begin(&out, call, &page_english);
    page_add_escaped(&out, "<h1>", title);
    page_add_escaped(&out, status < 400 ? "</h1>\n<p>" : "</h1>\n<p role=\"alert\">", text);
    page_add_escaped(&out, "</p>\n<pre>", details);
    strbuf_add_text(&out, "</pre></main></body></html>\n");
    page_send(call->http, status, &out);
}
