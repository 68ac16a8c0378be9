/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/import/cli_import_xml.h"

#include <errno.h>
#include <sys/stat.h>

#include "admin/cli/import/cli_import_user.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "proto/xml/xml_splitter.h"
#include "proto/xml/xml_writer.h"

#define IMPORT_XML_XINCLUDE "http://www.w3.org/2001/XInclude"
#define IMPORT_XML_PUBSUB   "http://jabber.org/protocol/pubsub"

enum {
    IMPORT_XML_FILES_MAX = 3,  /* nested: server, host, user */
    IMPORT_XML_LEVELS_MAX = 2, /* containers inside a user */
};

/* Lists inside a user that can be long. Each entry is sent in its own copy of the containers.
 */
static const struct import_xml_list {
    size_t level;
    const char *name, *ns;
} import_xml_lists[] = {
    {0, "query", "jabber:iq:roster"},          {0, "query", "jabber:iq:private"},
    {0, "blocklist", "urn:xmpp:blocking"},     {0, "offline-messages", NULL},
    {0, "archive", CLI_IMPORT_USER_NS "#mam"}, {0, "pubsub", IMPORT_XML_PUBSUB "#owner"},
    {0, "pubsub", IMPORT_XML_PUBSUB},          {1, "items", IMPORT_XML_PUBSUB},
};

struct import_xml_run {
    struct cli_import_report *report;
    struct cli_import_user_queue queue;
    bool is_checking;        /* the first pass */
    struct hashmap included; /* by device and inode */
    size_t user_count;
};

struct import_xml_file {
    struct import_xml_run *run;
    const char *path;
    int nesting;
    bool may_block; /* a pipe, for which no request may wait */
    struct xml_splitter *splitter;
    struct strbuf host;
    bool is_in_user;
    size_t level; /* open containers inside the user */
    struct strbuf open[IMPORT_XML_LEVELS_MAX], close[IMPORT_XML_LEVELS_MAX]; /* their tags */
    struct strbuf ns; /* of those containers */
    struct cli_import_user user;
};

static void import_xml_read(struct import_xml_run *run, const char *path, struct span host,
                            int nesting);

static bool import_xml_open_list(struct import_xml_file *f, const struct xml_node *n)
{
    for (size_t i = 0; i < COUNT_OF(import_xml_lists); i++) {
        const struct import_xml_list *list = &import_xml_lists[i];
        if (list->level != f->level || !xml_node_is(n, list->name, list->ns))
            continue;
        strbuf_clear(&f->open[f->level]);
        strbuf_clear(&f->close[f->level]);
        strbuf_clear(&f->ns);
        xml_writer_open(&f->open[f->level], n, SPAN("?")); /* always with xmlns */
        xml_writer_close(&f->close[f->level++], n);
        strbuf_add(&f->ns, n->ns);
        f->user.has_messages |=
            xml_node_is(n, "offline-messages", NULL) || xml_node_is(n, "archive", NULL);
        return true;
    }
    return false;
}

static bool import_xml_opened(struct xml_node *n, size_t depth, void *arg)
{
    struct import_xml_file *f = arg;
    if (f->is_in_user)
        return import_xml_open_list(f, n);
    if (xml_node_is(n, "user", NULL)) {
        f->is_in_user = true;
        f->run->user_count++;
        if (!f->run->is_checking)
            cli_import_user_begin(&f->user, &f->run->queue, n, strbuf_span(&f->host),
                                  xml_splitter_line(f->splitter));
    } else if (xml_node_is(n, "host", NULL)) {
        strbuf_clear(&f->host);
        strbuf_add(&f->host, xml_node_attr(n, "jid"));
        if (f->host.size == 0)
            xml_splitter_fail(f->splitter, "<host/> has no jid");
    } else if (depth > 0) {
        return false;
    } else if (xml_node_is(n, "Openfire", NULL)) {
        xml_splitter_fail(f->splitter, "this is Openfire's own format, not XEP-0227; export "
                                       "again with XEP-0227 selected");
    } else if (!xml_node_is(n, "server-data", NULL)) {
        xml_splitter_fail(f->splitter, "not an XEP-0227 file: the root element is not "
                                       "<server-data/>, <host/> or <user/>");
    }
    return true;
}

static void import_xml_stop_if_failed(struct import_xml_file *f)
{
    if (f->run->report->exit_code != CLI_EXIT_OK)
        xml_splitter_fail(f->splitter, "stopped");
}

static void import_xml_closed(size_t depth, void *arg)
{
    struct import_xml_file *f = arg;
    (void)depth;
    if (f->level > 0) {
        f->level--;
        return;
    }
    if (f->is_in_user && !f->run->is_checking)
        cli_import_user_send(&f->user);
    cli_import_user_done(&f->user);
    if (f->may_block)
        (void)cli_import_user_flush(&f->run->queue);
    f->is_in_user = false;
    import_xml_stop_if_failed(f);
}

/* An included file must be in the same folder or below it. An absolute path refers to the
 * exporting machine, so only its last component is used. */
static void import_xml_include(struct import_xml_file *f, struct span href)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    const char *slash = strrchr(f->path, '/');
    if (span_has_prefix(href, SPAN("/")))
        while (span_index(href, '/') < href.size)
            href = span_from(href, span_index(href, '/') + 1);
    strbuf_add(&path, span_of(f->path, slash ? (size_t)(slash + 1 - f->path) : 0));
    const size_t folder_size = path.size;
    strbuf_add(&path, href);
    if (href.size == 0 || strstr(path.data + folder_size, "../") ||
        f->nesting == IMPORT_XML_FILES_MAX) {
        xml_splitter_fail(f->splitter, "this include is not allowed: it is empty, leaves the "
                                       "folder, or is nested too deeply");
        return;
    }
    if (cli_import_user_flush(&f->run->queue))
        import_xml_read(f->run, path.data, strbuf_span(&f->host), f->nesting + 1);
    f->run->report->file = f->path;
    import_xml_stop_if_failed(f);
}

static void import_xml_refuse(const struct import_xml_file *f, const struct xml_node *n,
                              const char *why)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(&text, "<%.*s/>: %s", SPAN_ARG(n->name), why);
    if (cli_import_user_flush(&f->run->queue))
        cli_import_report_refuse(f->run->report, xml_splitter_line(f->splitter),
                                 strbuf_span(&f->user.address).ptr, "INVALID_ARGUMENT",
                                 text.data);
}

static void import_xml_add(struct import_xml_file *f, const struct xml_node *n, bool is_cut)
{
    CLEANUP(strbuf_wipe) struct strbuf xml = {0};
    for (size_t i = 0; i < f->level; i++)
        strbuf_add(&xml, strbuf_span(&f->open[i]));
    xml_writer_node(&xml, n, f->level > 0 ? strbuf_span(&f->ns) : SPAN(CLI_IMPORT_USER_NS));
    for (size_t i = f->level; i > 0; i--)
        strbuf_add(&xml, strbuf_span(&f->close[i - 1]));
    const bool is_early = f->level > 0 ? xml_node_is(n, "configure", IMPORT_XML_PUBSUB "#owner")
                                       : xml_node_is(n, "scram-credentials", NULL) ||
                                             xml_node_is(n, "account", NULL);
    if (is_cut || xml.size > CLI_IMPORT_USER_ELEMENT_MAX)
        import_xml_refuse(f, n, "larger than 1 MB, or nested too deeply");
    else
        cli_import_user_add(&f->user, strbuf_span(&xml), is_early);
    import_xml_stop_if_failed(f);
}

static void import_xml_element(struct xml_node *n, size_t depth, bool is_cut, void *arg)
{
    struct import_xml_file *f = arg;
    (void)depth;
    if (!f->is_in_user && xml_node_is(n, "include", IMPORT_XML_XINCLUDE))
        import_xml_include(f, xml_node_attr(n, "href"));
    else if (f->is_in_user && !f->run->is_checking)
        import_xml_add(f, n, is_cut);
    else if (!f->run->is_checking)
        import_xml_refuse(f, n, "unknown element");
}

static void import_xml_parse(struct import_xml_file *f, FILE *file)
{
    const struct xml_splitter_events events = {import_xml_opened, import_xml_closed,
                                               import_xml_element,
                                               (size_t)2 * CLI_IMPORT_USER_ELEMENT_MAX, f};
    char bytes[65536];
    const char *error = NULL;
    f->splitter = xml_splitter_new(&events);
    for (size_t got = 1; got > 0 && !error;) {
        got = fread(bytes, 1, sizeof(bytes), file);
        error = ferror(file) ? strerror(errno)
                             : xml_splitter_feed(f->splitter, span_of(bytes, got));
    }
    if (cli_import_user_flush(&f->run->queue) && error)
        cli_import_report_fail(f->run->report, xml_splitter_line(f->splitter), error);
    xml_splitter_free(f->splitter);
    cli_import_user_done(&f->user);
    strbuf_done(&f->host);
    strbuf_done(&f->ns);
    for (size_t i = 0; i < IMPORT_XML_LEVELS_MAX; i++) {
        strbuf_done(&f->open[i]);
        strbuf_done(&f->close[i]);
    }
}

static void import_xml_read(struct import_xml_run *run, const char *path, struct span host,
                            int nesting)
{
    struct stat st;
    run->report->file = path;
    FILE *file = fopen(path, "re");
    if (!file || fstat(fileno(file), &st) != 0) {
        cli_import_report_fail(run->report, 0, strerror(errno));
        run->report->exit_code = nesting == 1 ? CLI_EXIT_USAGE : CLI_EXIT_REFUSED;
    } else {
        const uint64_t id[] = {st.st_dev, st.st_ino};
        struct import_xml_file f = {
            .run = run, .path = path, .nesting = nesting, .may_block = !S_ISREG(st.st_mode)};
        if (nesting > 1)
            (void)hashmap_set(&run->included, span_of(id, sizeof(id)), run);
        /* A pipe can be read only once, so it is not checked first. */
        if ((nesting > 1 || !hashmap_find(&run->included, span_of(id, sizeof(id)))) &&
            (!f.may_block || !run->is_checking)) {
            strbuf_add(&f.host, host);
            import_xml_parse(&f, file);
        }
    }
    if (file)
        (void)fclose(file);
}

void cli_import_xml_run(struct cli_import_report *report, char *const *files, size_t count)
{
    struct import_xml_run run = {.report = report, .queue = {.report = report}};
    for (int pass = 0; pass < 2; pass++) {
        run.is_checking = pass == 0;
        run.user_count = 0;
        for (size_t i = 0; i < count && report->exit_code == CLI_EXIT_OK; i++)
            import_xml_read(&run, files[i], SPAN(""), 1);
    }
    if (run.user_count == 0 && report->exit_code == CLI_EXIT_OK)
        cli_import_report_fail(report, 0, "there is no <user/> element");
    hashmap_done(&run.included);
}
