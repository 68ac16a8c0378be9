/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "presenced/admin/v1/backup.pb-c.h"
#include "proto/rpc/rpc_json.h"
#include "proto/rpc/rpc_json_input.h"
#include "proto/rpc/rpc_message.h"

#define TYPE(name) &admin__##name##__descriptor

static const struct {
    const ProtobufCMessageDescriptor *type;
    const char *json, *wanted; /* a part of the message as JSON, or the refusal */
} rows[] = {
    {TYPE(node_status), "{\"clock_ahead_ms\":-5}", "\"clockAheadMs\":\"-5\""},
    {TYPE(node_status), "{\"clockAheadMs\":\"-9223372036854775808\"}",
     "\"-9223372036854775808\""},
    {TYPE(node_status), "{\"term\":\"18446744073709551615\"}", "\"18446744073709551615\""},
    {TYPE(node_status), "{\"term\":1e3,\"name\":null}", "\"term\":\"1000\""},
    {TYPE(node_status), "{\"health\":3}", "\"health\":\"DOWN\""},
    {TYPE(session), "{\"priority\":-2147483648}", "\"priority\":-2147483648"},
    {TYPE(session), "{\"sessionId\":\"-_8\"}", "\"sessionId\":\"+/8=\""},
    {TYPE(cluster_status), "{\"nodes\":[{\"isLeader\":true}]}", "\"isLeader\":true"},
    {TYPE(read_backup_request), "{\"id\":\"18364758544493064720\",\"file\":1}",
     "\"id\":\"18364758544493064720\",\"file\":1"},
    {TYPE(read_backup_request), "{\"id\":-1}", "id is out of range"},
    {TYPE(session), "{\"priority\":2147483648}", "priority is out of range"},
    {TYPE(session), "{\"priority\":1.5}", "priority must be an integer"},
    {TYPE(session), "{\"sessionId\":\"a\"}", "sessionId must be a base64 string"},
    {TYPE(session), "{\"isOnline\":1}", "isOnline must be true or false"},
    {TYPE(session), "{\"isOnline\":true,\"is_online\":true}", "isOnline is given twice"},
    {TYPE(cluster_status), "{\"nodes\":{}}", "nodes must be an array"},
    {TYPE(cluster_status), "{\"nodes\":[null]}", "nodes[0] must be an object"},
    {TYPE(cluster_status), "{\"nodes\":[{\"\":1}]}",
     "nodes[0].\"\" is not a field of NodeStatus"},
};

static void follows_the_proto3_mapping(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf packed = {0}, seen = {0};
        ProtobufCMessage *message = NULL;
        json_t *input = json_loads(rows[i].json, 0, NULL);
        if (rpc_json_input_pack(rows[i].type, input, &packed, &seen) == 0) {
            assert_int_equal(
                rpc_message_unpack(rows[i].type, strbuf_span(&packed), &arena, &message), 0);
            json_t *output = rpc_json_of(message);
            char *text = json_dumps(output, JSON_COMPACT);
            strbuf_add_text(&seen, text);
            free(text);
            json_decref(output);
        }
        json_decref(input);
        if (!strstr(seen.data, rows[i].wanted))
            fail_msg("%s gave %s", rows[i].json, seen.data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(follows_the_proto3_mapping)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
