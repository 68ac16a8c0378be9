# SPDX-License-Identifier: Apache-2.0
"""Telephony clusters: AXL, UDS and ILS."""
