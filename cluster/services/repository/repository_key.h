/* SPDX-License-Identifier: Apache-2.0 */
/* The key of a repository (repository.h). It is random, and stored in the target encrypted with
 * the passphrase, so that a restore needs nothing else. A new passphrase adds a key file before
 * the former one is deleted.
 *
 * Errors: ERR_DENIED (wrong passphrase), ERR_NOT_FOUND (no key file), and those of
 * repository.h. */
#pragma once

#include "cluster/services/repository/repository.h"

/* Sets r->key. Takes some tenths of a second and 128 MiB. */
int repository_key_unlock(struct repository *r, struct span passphrase);

/* For the writer. Sets r->key, and makes sure that this passphrase, and no other, unlocks it.
 * is_known: r->key holds the key that was used last, which saves the key derivation, and lets a
 * changed passphrase or a lost key file be replaced. cost: see file_cipher_new(). */
int repository_key_prepare(struct repository *r, struct span passphrase, bool is_known,
                           unsigned cost);
