// SPDX-License-Identifier: Apache-2.0
// The login page: an address, then OAuth at the home cluster or a password.
import { type Account, load, Refused, take } from "./account";
import { html, render } from "./converse";
import { languageButton, t } from "./i18n";
import * as oauth from "./oauth";
import { Unreachable } from "./site";
import { Stream } from "./stream";
import { basic, discover, type Discovery, readUser } from "./uds";

async function connect(account: Account, password?: string): Promise<Stream> {
  const stream = new Stream(account, password);
  await stream.connect();
  return stream;
}

/** XMPP has the last word on the password, so UDS may be unreachable. */
async function connectWithPassword({ jid, clusters, central }: Discovery, password: string): Promise<Stream> {
  const account: Account = { jid, home: central, profile: [], canChangePassword: false };
  const [home] = clusters;
  const user = home && (await readUser(home, basic(home, password)).catch(() => undefined));
  const own = central && central !== home ? await readUser(central, basic(central, password)).catch(() => undefined) : user;
  account.profile = (user ?? own)?.profile ?? [];
  account.canChangePassword = own?.canChangePassword ?? false;
  return connect(account, password);
}

/** Returns what a password login needs, unless it leaves the page. */
async function route(found: Discovery, address: string): Promise<Discovery | undefined> {
  if (found.peerUrl) return void location.assign(`${found.peerUrl}?${new URLSearchParams({ address })}`);
  if (found.issuer) return void (await oauth.begin(found.jid, found.issuer, address));
  return found;
}

function explain(error: unknown): string {
  if (error instanceof Unreachable) return `${t("The sign-in service cannot be reached:")} ${error.hosts}`;
  return error instanceof Refused ? error.message : t("The server cannot be reached. Try again.");
}

function showForm(page: HTMLElement, notice: string): Promise<Stream> {
  const address = new URLSearchParams(location.search).get("address") ?? localStorage.getItem("address") ?? "";
  let found: Discovery | undefined;
  /** Goes on without the servers that cannot be reached. Only the user decides that. */
  let skip: (() => Promise<void>) | undefined;
  return new Promise((resolve) => {
    const step = async (action: () => Promise<void>) => {
      skip = undefined;
      show("", true);
      await action().then(() => show(""), (error) => show(explain(error)));
      page.querySelector<HTMLInputElement>("#password")?.select();
    };
    const submit = (event: SubmitEvent) => {
      event.preventDefault();
      const form = new FormData(event.target as HTMLFormElement);
      const typed = (form.get("address") as string).trim();
      return step(async () => {
        localStorage.setItem("address", typed);
        if (found) return resolve(await connectWithPassword(found, form.get("password") as string));
        const answer = await discover(typed);
        const proceed = async () => void (found = await route(answer, typed));
        if (!answer.unreachable || answer.peerUrl) return proceed();
        skip = () => step(proceed);
        throw answer.unreachable;
      });
    };
    const restart = () => {
      found = skip = undefined;
      show("");
    };
    const show = (problem: string, isBusy = false) => render(html`<form @submit=${submit}>
      <img src="icon.svg" alt="" width="48" height="48">
      <h1>${t("Sign in to chat")}</h1>
      ${problem && html`<p role="alert">${problem}</p>`}
      <label for="address">${t("Address or user ID")}</label>
      <input id="address" name="address" value=${address} autocomplete="username" autocapitalize="none"
        spellcheck="false" maxlength="256" required @input=${restart}>
      ${found && html`<label for="password">${t("Password")}</label>
        <input id="password" name="password" type="password" autocomplete="current-password" required>`}
      <button type="submit" ?disabled=${isBusy}>${found ? t("Sign in") : t("Continue")}</button>
      ${skip && html`<button id="skip" type="button" class="text-button" @click=${skip}>${t("Sign in without it")}</button>`}
      <footer>${languageButton()}<a class="text-button" href="licenses.txt">${t("Licences")}</a></footer>
    </form>`, page);
    show(notice);
    page.querySelector("input")?.focus();
  });
}

/** A session that was saved by a reload waits for the server, rather than ask for a login. */
async function restore(account: Account): Promise<Stream> {
  const stream = new Stream(account);
  const keep = () => stream.keep();
  addEventListener("pagehide", keep);
  for (;;) {
    try {
      await stream.connect();
      return stream;
    } catch (error) {
      if (error instanceof Refused) {
        removeEventListener("pagehide", keep);
        throw new Refused(t("Your session has ended. Sign in again."));
      }
      await new Promise((resolve) => setTimeout(resolve, 2000));
    }
  }
}

/** Resolves with a connected stream. */
export async function logIn(): Promise<Stream> {
  const page = document.body.appendChild(Object.assign(document.createElement("main"), { id: "login" }));
  const saved = load<Account>("account");
  let notice = take<string>("notice") ?? "";
  let stream: Stream | undefined;
  render(html`<p role="status">${t("Connecting…")}</p>`, page);
  try {
    const granted = await oauth.finish();
    stream = await (granted ? connect(granted) : saved && restore(saved));
  } catch (error) {
    sessionStorage.clear();
    notice = explain(error);
  }
  stream ??= await showForm(page, notice);
  page.remove();
  return stream;
}
