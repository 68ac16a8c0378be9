# SPDX-License-Identifier: Apache-2.0
"""Injected faults and random operations."""
