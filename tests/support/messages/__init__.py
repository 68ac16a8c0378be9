# SPDX-License-Identifier: Apache-2.0
"""Messages, presence, files and push."""
