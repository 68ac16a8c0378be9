/* SPDX-License-Identifier: Apache-2.0 */
/* node.yaml of any bytes: refused with a reason, or it prints as what reads back the same. */
#include <assert.h>
#include <stdint.h>

#include "cluster/services/config/node_config.h"
#include "cluster/services/config/node_keys.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct node_config *config = NULL, *again = NULL;
    struct strbuf faults = {0}, first = {0}, second = {0};
    const struct span in = span_of(bytes, size);
    if (node_config_parse("f", in, &config, &faults) == 0) {
        node_keys_print(config, &first);
        assert(node_config_parse("f", strbuf_span(&first), &again, &faults) == 0);
        node_keys_print(again, &second);
        assert(span_equal(strbuf_span(&first), strbuf_span(&second)));
    } else {
        assert(faults.size > 0);
    }
    node_config_free(config);
    node_config_free(again);
    strbuf_done(&faults);
    strbuf_done(&first);
    strbuf_done(&second);
    return 0;
}
