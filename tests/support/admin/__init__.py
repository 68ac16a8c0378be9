# SPDX-License-Identifier: Apache-2.0
"""The admin API and presencectl."""
