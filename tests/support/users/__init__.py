# SPDX-License-Identifier: Apache-2.0
"""Users, LDAP, SCIM and migration."""
