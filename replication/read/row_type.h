/* SPDX-License-Identifier: Apache-2.0 */
/* Derives a row's C type and its descriptor from one name, so that the two cannot disagree.
 *
 * `message` is the prefix of protobuf-c's functions: store__inbox_row for Store__InboxRow. */
#pragma once

#define ROW_TYPE(message) message##__type

/* Calls a function whose last parameter is a descriptor, and gives its result that type. */
#define ROW_TYPE_CALL(message, function, ...)                                                  \
    ((ROW_TYPE(message) *)function(__VA_ARGS__, &message##__descriptor))
