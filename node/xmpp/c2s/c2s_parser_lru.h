/* SPDX-License-Identifier: Apache-2.0 */
/* LRU list of the connections that may hold an XML parser ("warm" connections).
 *
 * A parser takes 12 KB in 35 allocations and 3 us to recreate. When all clients send at once (a
 * server restart, a presence storm), one parser each would briefly take a third of all memory
 * and fragment the heap permanently. The number of parsers is therefore capped, and the least
 * recently active connection releases its parser.
 *
 * Threads: the connections' loop. */
#pragma once

enum { C2S_PARSER_LRU_MAX = 512 }; /* per worker: 6 MB */

struct c2s;

/* Marks the connection as most recently used; call after a read. */
void c2s_parser_lru_up(struct c2s *c);

/* Releases the parser and other memory that an idle connection does not need. Returns false
 * while one of its elements is in use. */
bool c2s_parser_lru_cool(struct c2s *c);

/* Removes a closing connection from the list. */
void c2s_parser_lru_forget(struct c2s *c);
