// SPDX-License-Identifier: Apache-2.0
// Runs AXL operations with the unchanged npm package cisco-axl, and prints each result as JSON.
// usage: node axl_client.mjs FOLDER HOST USER PASSWORD OPERATIONS_AS_JSON
import { createRequire } from "node:module";

const [folder, host, user, password, operations] = process.argv.slice(2);
const AxlService = createRequire(`${folder}/`)("cisco-axl");
const service = new AxlService(host, user, password, "14.0");

for (const [name, tags] of JSON.parse(operations)) {
  try {
    console.log(JSON.stringify({ result: await service.executeOperation(name, tags) }));
  } catch (fault) {
    console.log(JSON.stringify({ fault: fault.faultstring ?? String(fault) }));
  }
}
process.exit(0);
