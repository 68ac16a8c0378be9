# SPDX-License-Identifier: Apache-2.0
"""SIP, phones and calendars."""
