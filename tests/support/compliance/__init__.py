# SPDX-License-Identifier: Apache-2.0
"""The compliance record and ethical walls."""
