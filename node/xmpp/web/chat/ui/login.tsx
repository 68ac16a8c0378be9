// SPDX-License-Identifier: Apache-2.0
// The login page: an address, then OAuth at the home cluster or a password.
import { render } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import {
  type Account,
  forgetAccount,
  load,
  loadAccount,
  logouts,
  Refused,
  returnToLogin,
  save,
  saveAccount,
  take,
} from "../connection/account";
import * as oauth from "../connection/oauth";
import { site } from "../connection/site";
import { Stream } from "../connection/stream";
import { basic, discover, type Discovery, readUser } from "../connection/uds";
import { language, languageName, languages, setLanguage, t } from "../i18n";
import { explain } from "../state/client";
import { forgetOtherDrafts, storedLeftovers } from "../state/drafts";
import { secretIn } from "../state/guest";
import { endPush } from "../state/push";
import { loadScript } from "../state/scripts";
import { whyEnded } from "../state/session";
import { Unreachable } from "./banner";
import { Farewell } from "./farewell";
import { Brand, updateBadge } from "./installed";
import { Problem, Spinner } from "./widgets";

const RETRY_MS = 2000;

async function connect(account: Account, password?: string): Promise<Stream> {
  const stream = new Stream(account, password);
  await stream.connect().catch((error: unknown) => {
    throw stream.unreachable.length > 0
      ? new Refused(`${t("These servers cannot be reached:")} ${stream.unreachable.join(", ")}`)
      : error;
  });
  saveAccount(account);
  return stream;
}

/** XMPP has the last word on the password, so UDS may be unreachable. */
export async function connectWithPassword(
  { jid, clusters, central }: Discovery,
  password: string,
  isKept: boolean,
): Promise<Stream> {
  const account: Account = {
    id: crypto.randomUUID(),
    jid,
    isKept,
    home: central,
    profile: [],
    canChangePassword: false,
  };
  const [home] = clusters;
  const user = home && (await readUser(home, basic(home, password)).catch(() => undefined));
  const own =
    central && central !== home
      ? await readUser(central, basic(central, password)).catch(() => undefined)
      : user;
  account.profile = (user ?? own)?.profile ?? [];
  account.canChangePassword = own?.canChangePassword ?? false;
  return connect(account, password);
}

/** Returns what a password login needs, unless it leaves the page. */
async function route(
  found: Discovery,
  address: string,
  isKept: boolean,
): Promise<Discovery | undefined> {
  if (found.peerUrl) {
    const link = take<string>("link");
    return void location.assign(
      `${found.peerUrl}?${new URLSearchParams({ address })}${link && !secretIn(link) ? `#${link}` : ""}`,
    );
  }
  if (found.issuer) return void (await oauth.begin(found.jid, found.issuer, address, isKept));
  return found;
}

export function StayChoice() {
  return (
    <label class="choice">
      <input id="kept" name="kept" type="checkbox" />
      <span>
        {t("Stay signed in")}
        <small>{t("In all tabs, until you log out. Not for shared computers.")}</small>
      </span>
    </label>
  );
}

/** switched: gets the problem, if the language cannot be loaded. */
export function LoginFoot({ switched }: { switched: (problem: string) => void }) {
  const switchLanguage = async (next: string) => {
    localStorage.setItem("language", next);
    const failure = await setLanguage(next).then(() => "", explain);
    document.title = t("Chat");
    switched(failure);
  };
  return (
    <p>
      <select
        id="language"
        aria-label={t("Language")}
        value={language}
        onChange={(event) => void switchLanguage(event.currentTarget.value)}
      >
        {languages.map((one) => (
          <option value={one} lang={one}>
            {languageName(one)}
          </option>
        ))}
      </select>
      <a href="licenses.txt">{t("Licences")}</a>
    </p>
  );
}

function LoginForm({ notice, done }: { notice: string; done: (stream: Stream) => void }) {
  const [address] = useState(
    () =>
      new URLSearchParams(location.search).get("address") ??
      localStorage.getItem("address") ??
      "",
  );
  const [found, setFound] = useState<Discovery>();
  /** Some servers cannot be reached. Only the user decides to go on without them. */
  const [partial, setPartial] = useState<Discovery>();
  const [{ problem, isBusy }, setOutcome] = useState({ problem: notice, isBusy: false });
  const form = useRef<HTMLFormElement>(null);
  const input = (name: string) => form.current!.elements.namedItem(name) as HTMLInputElement;
  // The browser's history would keep the address after a logout.
  useLayoutEffect(() => history.replaceState(history.state, "", location.pathname), []);
  useLayoutEffect(() => {
    if (found && !isBusy) input("password").select();
    if (!isBusy) input(found ? "password" : "address").focus();
  }, [found, isBusy]);
  const step = (action: (typed: string, isKept: boolean) => Promise<void>) => {
    setPartial(undefined);
    setOutcome({ problem: "", isBusy: true });
    void action(input("address").value.trim(), input("kept").checked)
      .then(() => "", explain)
      .then((text) => setOutcome({ problem: text, isBusy: false }));
  };
  const submit = (event: Event) => {
    event.preventDefault();
    step(async (typed, isKept) => {
      localStorage.setItem("address", typed);
      if (found) return done(await connectWithPassword(found, input("password").value, isKept));
      const answer = await discover(typed);
      if (!answer.unreachable || answer.peerUrl)
        return setFound(await route(answer, typed, isKept));
      setPartial(answer);
      throw answer.unreachable;
    });
  };
  return (
    <main id="login">
      <form ref={form} onSubmit={submit}>
        <Brand />
        <h1>{t("Sign in to chat")}</h1>
        <Problem text={problem} />
        <label class="field">
          {t("Address or user ID")}
          <input
            id="address"
            name="address"
            defaultValue={address}
            autocomplete="username"
            autocapitalize="none"
            spellcheck={false}
            maxLength={256}
            required
            onInput={() => {
              setFound(undefined);
              setPartial(undefined);
            }}
          />
        </label>
        {found && (
          <label class="field">
            {t("Password")}
            <input
              id="password"
              name="password"
              type="password"
              autocomplete="current-password"
              required
            />
          </label>
        )}
        <StayChoice />
        <button type="submit" class="button primary" disabled={isBusy}>
          {found ? t("Sign in") : t("Continue")}
        </button>
        {partial && (
          <button
            id="skip"
            type="button"
            class="button"
            onClick={() =>
              step(async (typed, isKept) => setFound(await route(partial, typed, isKept)))
            }
          >
            {t("Sign in without it")}
          </button>
        )}
        {site.loginNotice && <small id="login-notice">{site.loginNotice}</small>}
      </form>
      <LoginFoot switched={(failure) => setOutcome({ problem: failure, isBusy })} />
    </main>
  );
}

function Connecting({ servers = [], logOut }: { servers?: string[]; logOut?: () => void }) {
  return (
    <main id="login">
      <div class="connecting" role="status">
        <Spinner />
        <h1>{t("Connecting…")}</h1>
        {servers.length > 0 && (
          <p>
            <Unreachable servers={servers} />
          </p>
        )}
      </div>
      {logOut && (
        <button class="button" onClick={logOut}>
          {t("Log out")}
        </button>
      )}
    </main>
  );
}

/** A stored login waits for the server, rather than ask for a password. */
async function restore(page: HTMLElement, account: Account): Promise<Stream> {
  const stream = new Stream(account);
  const logOut = () => {
    if (
      storedLeftovers(account.id).length > 0 &&
      !confirm(t("Some messages are not sent yet, and will be lost."))
    )
      return;
    logouts.postMessage(account.jid);
    returnToLogin(account, "");
  };
  logouts.onmessage = ({ data }) => data === account.jid && returnToLogin(account, "");
  for (;;) {
    try {
      await stream.connect();
      return stream;
    } catch (error) {
      if (error instanceof Refused) throw new Refused(whyEnded(error));
      render(<Connecting servers={stream.unreachable} logOut={logOut} />, page);
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/** Resolves with a connected stream. */
export async function logIn(page: HTMLElement): Promise<Stream> {
  const saved = loadAccount();
  let notice = take<string>("notice") ?? "";
  let stream: Stream | undefined;
  render(<Connecting />, page);
  try {
    const granted = await oauth.finish();
    stream = await (granted ? connect(granted) : saved && restore(page, saved));
  } catch (error) {
    const link = take<string>("link");
    const unsent = saved ? storedLeftovers(saved.id) : [];
    notice = explain(error);
    // They stay stored meanwhile, so a reload shows them again.
    if (unsent.length > 0)
      await new Promise<void>((proceed) =>
        render(<Farewell notice={notice} unsent={unsent} proceed={proceed} />, page),
      );
    forgetAccount(saved);
    if (link) save("link", link);
  }
  if (!stream && !loadAccount()) {
    forgetOtherDrafts();
    sessionStorage.removeItem("open");
    void endPush(false);
    updateBadge(0);
  }
  // A link that is pasted into this tab does not load the page again.
  addEventListener("hashchange", () => !stream && secretIn(load("link")) && location.reload());
  const secret = secretIn(load("link"));
  if (!stream && secret !== undefined)
    stream = await loadScript("guests").then(
      (script) => script.showLink(page, secret),
      (error) => void (notice = explain(error)),
    );
  return (stream ??= await new Promise<Stream>((resolve) =>
    render(<LoginForm notice={notice} done={resolve} />, page),
  ));
}
