# SPDX-License-Identifier: Apache-2.0
"""Runs scim2-tester, and prints its results as JSON. usage: URL TOKEN CA_FILE SEED"""

import json
import ssl
import sys

import httpx2
from scim2_client.engines.httpx2 import SyncSCIMClient
from scim2_tester import check_server

url, token, ca_file, seed = sys.argv[1:]
with httpx2.Client(base_url=url, headers={"Authorization": f"Bearer {token}"}, trust_env=False,
                  verify=ssl.create_default_context(cafile=ca_file), timeout=60) as client:
    results = check_server(SyncSCIMClient(client), seed=int(seed))
print(json.dumps([[result.status.name, result.title, result.reason] for result in results]))
