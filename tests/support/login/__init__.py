# SPDX-License-Identifier: Apache-2.0
"""Logins, tokens and single sign-on."""
