/* SPDX-License-Identifier: Apache-2.0 */
/* Switches a cluster to the present defaults (read_defaults.h), once. In a cluster that existed
 * before, it first stores the former defaults that an upgrade keeps. It deletes the retired
 * settings. */
#pragma once

struct apply;

/* Call it after each command that can change the cluster's level. */
void apply_defaults_switch(struct apply *a);
