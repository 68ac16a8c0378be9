// SPDX-License-Identifier: Apache-2.0
// The JavaScript drivers' side of the protocol in stock_client.py.
import { Console } from "node:console";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

globalThis.console = new Console(process.stderr); // standard output is for events

export const library = createRequire(`${process.argv[2]}/`);
export const [address, password] = process.argv.slice(-2);
export const [username, domain] = address.split("@");
export const publicHost = process.env.PUBLIC_HOST;
export const report = (...fields) => process.stdout.write(`${fields.join("\t")}\n`);

// Calls the driver's method for each command, and stop() after the last.
export async function serve(driver) {
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, ...fields] = line.split("\t");
    driver[name](...fields.map((field) => field || undefined));
  }
  await driver.stop();
  process.exit(0);
}
