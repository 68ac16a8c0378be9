/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever a client sends, its record is UTF-8 and the summary can be made of it. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/capture/capture_http.h"
#include "proto/capture/capture_report.h"
#include "proto/capture/capture_sip.h"
#include "proto/capture/capture_xml.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static bool fuzz_is_short(struct span name, const void *arg)
{
    (void)arg;
    return name.size < 4;
}

static void fuzz_http(const struct capture_value_rules *rules, struct span input,
                      struct arena *arena, Admin__CaptureRecord *record)
{
    const struct span line = span_first(input, span_index(input, '\n'));
    struct http_msg_field fields[] = {
        {SPAN("location"), line},
        {SPAN("authorization"), line},
        {SPAN("content-type"), SPAN("application/x-www-form-urlencoded")}};
    const struct http_msg request = {
        .method = line, .path = line, .query = line, .fields = fields, .field_count = 1};

    capture_http_record(rules,
                        &(struct capture_http){&request, false, 200, fields, COUNT_OF(fields),
                                               span_from(input, line.size + 1)},
                        arena, record);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct capture_value_rules rules = {{1}, fuzz_is_short, fuzz_is_short, NULL};
    const struct span input = span_of(size ? (const char *)bytes : "", size);
    const struct xml_node *element = capture_xml_parse_output(input, &arena);
    Admin__CaptureRecord records[3], *list[3];
    Admin__Capture capture = ADMIN__CAPTURE__INIT;

    for (size_t i = 0; i < COUNT_OF(records); i++)
        admin__capture_record__init(list[i] = &records[i]);
    (void)capture_sip_client(input, true);
    capture_sip_record(&rules, input, &arena, &records[0]);
    fuzz_http(&rules, input, &arena, &records[1]);
    if (element && element->kind == XML_NODE_ELEMENT)
        capture_xml_stanza(&rules, element, &arena, &records[2]);
    for (size_t i = 0; i < COUNT_OF(records); i++)
        assert(utf8_is_valid(span_text(records[i].text)) &&
               utf8_is_valid(span_text(records[i].reply)) &&
               utf8_is_valid(span_text(records[i].name)));
    capture.records = list;
    capture.n_records = COUNT_OF(list);
    capture_report_summarize(&capture, &arena);
    assert(!strstr(capture_report_file(&capture, "", &arena), "\n{}\n"));
    return 0;
}
