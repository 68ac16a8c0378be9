/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xml/xml_expat.h"

#include <stdlib.h>

#include "base/util/mem_budget.h"

enum {
    EXPAT_BUDGET_BASE = 16 << 20, /* bytes that one call may allocate ... */
    EXPAT_BUDGET_PER_BYTE = 8,    /* ... and this many for each byte of input */
};

XML_Parser xml_expat_new(const char *encoding, char separator)
{
    static const XML_Memory_Handling_Suite memory = {mem_budget_malloc, mem_budget_realloc,
                                                     free};
    const char separators[] = {separator, '\0'};
    XML_Parser parser = XML_ParserCreate_MM(encoding, &memory, separators);
    if (!parser)
        abort(); /* out of memory */
    return parser;
}

enum XML_Status xml_expat_parse(XML_Parser parser, struct span bytes, bool is_final)
{
    const size_t outer = mem_budget_set(EXPAT_BUDGET_BASE + EXPAT_BUDGET_PER_BYTE * bytes.size);
    const enum XML_Status status = XML_Parse(parser, bytes.ptr, (int)bytes.size, is_final);
    (void)mem_budget_set(outer);
    return status;
}

enum XML_Status xml_expat_resume(XML_Parser parser)
{
    const size_t outer = mem_budget_set(EXPAT_BUDGET_BASE);
    const enum XML_Status status = XML_ResumeParser(parser);
    (void)mem_budget_set(outer);
    return status;
}
