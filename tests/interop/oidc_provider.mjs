// SPDX-License-Identifier: Apache-2.0
// npm oidc-provider with its development login form, which accepts any password.
// usage: node oidc_provider.mjs LIBRARY_FOLDER ISSUER CERTIFICATE_STEM CLIENTS_JSON
import { readFileSync } from "node:fs";
import { createServer } from "node:https";

const [folder, issuer, stem, clients] = process.argv.slice(2);
const { default: Provider } = await import(`${folder}/node_modules/oidc-provider/lib/index.js`);
const provider = new Provider(issuer, {
  clients: JSON.parse(clients),
  claims: { email: ["email", "email_verified"] },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@corp.test`, email_verified: true }) }),
});
provider.use(async (context, next) => {
  await next();
  context.set("content-security-policy", "style-src 'none'; font-src 'none'"); // its pages import a web font
});
const { hostname, port } = new URL(issuer);
createServer({ cert: readFileSync(`${stem}.pem`), key: readFileSync(`${stem}.key`) }, provider.callback())
  .listen(port, hostname, () => console.log("listening"));
