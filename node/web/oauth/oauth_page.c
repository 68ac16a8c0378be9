/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/oauth/oauth_page.h"

#include "base/util/cleanup.h"

static const struct page_texts {
    const char *language, *sign_in, *continue_to, *username, *password;
} page_english = {"en", "Sign in", "to continue to", "User ID or address", "Password"},
  page_korean = {"ko", "로그인", "애플리케이션:", "사용자 ID 또는 주소", "비밀번호"};

static const char page_head[] =
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<style>\n"
    ":root{color-scheme:light dark}\n"
    "body{font:1rem/1.5 system-ui,sans-serif;max-width:22rem;margin:12vh auto;padding:0 1rem}\n"
    "input,button{box-sizing:border-box;width:100%;margin:.2rem 0 1rem;padding:.5rem;"
    "font:inherit}\n"
    "[role=alert]{border-left:.25rem solid #d33;padding-left:.75rem}\n"
    "pre{white-space:pre-wrap;overflow-wrap:anywhere}\n"
    "</style></head>\n<body><main>";

static void page_begin(struct strbuf *out, const struct page_texts *texts)
{
    strbuf_printf(out,
                  "<!DOCTYPE html>\n<html lang=\"%s\"><head><meta charset=\"utf-8\">\n"
                  "<title>%s</title>\n%s",
                  texts->language, texts->sign_in, page_head);
}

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

static void page_send(struct httpd_request *request, int status, const struct strbuf *out)
{
    httpd_add_header(request, "content-security-policy",
                     SPAN("default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; "
                          "frame-ancestors 'none'"));
    httpd_add_header(request, "x-frame-options", SPAN("DENY"));
    /* With no-referrer, browsers would send "Origin: null" with the form. */
    httpd_add_header(request, "referrer-policy", SPAN("same-origin"));
    httpd_reply(request, status, "text/html; charset=utf-8", strbuf_span(out));
}

void oauth_page_reply(struct httpd_request *request, int status, const struct oauth_page *page)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct page_texts *texts = page->is_korean ? &page_korean : &page_english;
    const bool has_name = page->username[0] != '\0';
    page_begin(&out, texts);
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
                  "<button type=\"submit\">%s</button>\n</form></main></body></html>\n",
                  texts->password, has_name ? " autofocus" : "", texts->sign_in);
    page_send(request, status, &out);
}

void oauth_page_notice(struct httpd_request *request, int status, const char *title,
                       const char *text, const char *details)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    page_begin(&out, &page_english);
    page_add_escaped(&out, "<h1>", title);
    page_add_escaped(&out, status < 400 ? "</h1>\n<p>" : "</h1>\n<p role=\"alert\">", text);
    page_add_escaped(&out, "</p>\n<pre>", details);
    strbuf_add_text(&out, "</pre></main></body></html>\n");
    page_send(request, status, &out);
}
