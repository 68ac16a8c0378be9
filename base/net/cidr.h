/* SPDX-License-Identifier: Apache-2.0 */
/* An IP network as written in settings: "10.1.0.0/16", "2001:db8::/32" or a single address.
 * IPv4 addresses are stored as IPv4-mapped IPv6 addresses (RFC 4291, 2.5.5.2). Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct sockaddr_storage;

enum { CIDR_ADDRESS_SIZE = 16 };

struct cidr {
    uint8_t bytes[CIDR_ADDRESS_SIZE];
    unsigned bits; /* prefix length */
};

/* Returns 0 or ERR_INVALID. */
int cidr_parse(struct span text, struct cidr *ret_network);

bool cidr_has(const struct cidr *n, const uint8_t address[CIDR_ADDRESS_SIZE]);

/* A peer's IP address; all zero for a unix socket. */
void cidr_address(const struct sockaddr_storage *peer, uint8_t ret_address[CIDR_ADDRESS_SIZE]);

/* Masks an address to what one subscriber is assigned: for IPv6, the network prefix. */
void cidr_client_network(uint8_t address[CIDR_ADDRESS_SIZE]);

/* Removes and returns the first item of a list separated by spaces and commas; SPAN_NONE at the
 * end. */
struct span cidr_next(struct span *list);
