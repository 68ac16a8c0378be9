/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes the most common passwords, by the word lists and patterns of zxcvbn. Pure. */
#pragma once

#include "base/util/span.h"

/* Whether about a million guesses would find the password, for somebody who tries common
 * passwords, words, names, dates, sequences and keyboard patterns first. */
bool common_password_matches(struct span password);
