// SPDX-License-Identifier: Apache-2.0
// The scripts that the page loads only when it needs them.
import type * as Call from "../call/session";
import { Refused } from "../connection/account";
import { site } from "../connection/site";
import type * as Guests from "../guest/main";
import { t } from "../i18n";
import { list } from "./inbox";

declare const BUILD: string;

const PRELOAD_MS = 10_000;

interface Scripts {
  call: typeof Call;
  guests: typeof Guests;
}

const failedLoads = { call: 0, guests: 0 };
const preloaded = new Set<string>();

/** The browser remembers a failed import, so each new attempt has another URL. */
export async function loadScript<Name extends keyof Scripts>(
  name: Name,
): Promise<Scripts[Name]> {
  const url = `./${name}.js?${failedLoads[name]}`;
  const script = (await import(url).catch(() => undefined)) as Scripts[Name] | undefined;
  if (script?.build === BUILD) return script;
  failedLoads[name]++;
  if (script)
    throw new Refused(
      name === "call"
        ? t("The chat was updated. Reload the page to make calls.")
        : t("The chat was updated. Reload the page."),
    );
  if (failedLoads[name] === 1) return loadScript(name); // it may have been the preload that failed
  throw new Refused(`${t("These servers cannot be reached:")} ${location.host}`);
}

/** Without a load balancer, the node that served the page may be down when a script is needed. */
export function preloadScripts(): void {
  for (const name of [site.hasCalls && "call", site.hasGuests && "guests"]) {
    if (!name || preloaded.has(name) || !list.isLoaded || site.isPublic) continue;
    preloaded.add(name);
    const link = Object.assign(document.createElement("link"), {
      rel: "modulepreload",
      href: `${name}.js?0`,
    });
    setTimeout(() => document.head.append(link), PRELOAD_MS);
  }
}
