# SPDX-License-Identifier: Apache-2.0
"""Peer clusters and federation."""
