# SPDX-License-Identifier: Apache-2.0
"""Packages, containers and earlier releases."""
