// SPDX-License-Identifier: Apache-2.0
// The console's frame: login, navigation and language. Pages are addressed as #/PAGE/ARGUMENT.
import { render, type FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";
import { kinds, loadApi, may, request, session, type Identity, type Problem } from "./core/api";
import { language, setLanguage, t } from "./core/i18n";
import { useLive, type Live } from "./core/live";
import { Access } from "./pages/access";
import { Backups } from "./pages/backups";
import { Calendars } from "./pages/calendar";
import { Deployment } from "./pages/deployment";
import { Ils } from "./pages/ils";
import { Jobs } from "./pages/jobs";
import { finishSingleSignOn, Login } from "./pages/login";
import { Nodes, Peers } from "./pages/nodes";
import { Objects } from "./pages/objects";
import { Overview } from "./pages/overview";
import { Applications } from "./pages/pws";
import { SingleSignOn } from "./pages/sso";
import { Audit, Checks, Settings } from "./pages/system";
import { Sessions, Users } from "./pages/users";
import { ActionHost, titleOf } from "./ui/action";
import { ProblemNotice } from "./ui/widgets";
import "./style.css";

type Page = [path: string, title: string, view: FunctionComponent<{ live: Live; argument: string }>];

function pages(): Page[] {
  const all: Page[] = [
    ["overview", t("Overview"), Overview], ["nodes", t("Nodes"), Nodes], ["peers", t("Peers"), Peers], ["ils", t("ILS"), Ils],
    ["users", t("Users"), Users], ["sessions", t("Sessions"), Sessions], ["deployment", t("Deployment"), Deployment],
    ["jobs", t("Jobs"), Jobs], ["backups", t("Backups"), Backups], ["checks", t("Checks"), Checks], ["audit", t("Audit"), Audit],
    ["access", t("Access"), Access], ["sso", t("Single sign-on"), SingleSignOn], ["pws", t("Presence Web Service"), Applications],
    ["calendars", t("Calendars"), Calendars], ["settings", t("Settings"), Settings],
  ];
  const needs: Record<string, string> = { audit: "AuditRecordService_List", access: "ApiTokenService_List" };
  return all.filter(([path]) => may(needs[path] ?? "EventService_Watch"));
}

function useRoute(): string[] {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const changed = () => setHash(location.hash);
    addEventListener("hashchange", changed);
    changed();
    return () => removeEventListener("hashchange", changed);
  }, []);
  try {
    return hash.split("/").slice(1).map(decodeURIComponent);
  } catch {
    return [];
  }
}

function StaleNotice({ live: { status, staleSince } }: { live: Live }) {
  if (!staleSince) return null;
  const url = (address: string) => `https://${address.includes(":") ? `[${address}]` : address}:${location.port}/`;
  const others = status.nodes.filter((node) => node.name !== status.nodeName && node.health !== "DOWN");
  return (
    <p role="alert" class="notice bad">
      {t("{0} does not answer. This page shows the state at {1}.", status.nodeName, new Date(staleSince).toLocaleTimeString(language))}
      {others.map((node) => <> <a href={url(node.address)}>{t("Open {0}", node.name)}</a></>)}
    </p>
  );
}

function Console() {
  const { live, problem } = useLive();
  const [asked, argument = ""] = useRoute();
  const isEmpty = live?.status.isInitialised === false;
  useEffect(() => {
    if (isEmpty && !asked) location.hash = "#/deployment";
  }, [isEmpty, asked]);
  const kind = asked === "objects" ? kinds.find(({ noun }) => noun === argument) : undefined;
  const [path, name, View] = pages().find(([page]) => page === asked) ?? ["overview", t("Overview"), Overview];
  const current = kind ? `objects/${kind.noun}` : path;
  const title = kind ? t("Configuration") : name;
  document.title = `${kind ? titleOf(kind) : name} · presenced`;
  const link = (to: string, text: string) => <a href={`#/${to}`} aria-current={to === current ? "page" : undefined}>{text}</a>;
  return (
    <div class="frame">
      <nav aria-label={t("Pages")}>
        {pages().map(([to, text]) => link(to, text))}
        <details open={!!kind || undefined}>
          <summary>{t("Configuration")}</summary>
          {kinds.toSorted((a, b) => titleOf(a).localeCompare(titleOf(b))).map((k) => link(`objects/${k.noun}`, titleOf(k)))}
        </details>
      </nav>
      <main key={`${current}/${argument}`} class={live?.staleSince ? "stale" : ""} data-page={current}>
        <h1>{title}</h1>
        {live ? <StaleNotice live={live} /> : <ProblemNotice problem={problem} />}
        <ActionHost>{live && (kind ? <Objects kind={kind} /> : <View live={live} argument={argument} />)}</ActionHost>
      </main>
    </div>
  );
}

function App({ first, problem, refusal }: { first?: Identity; problem?: Problem; refusal?: Problem }) {
  const [identity, setIdentity] = useState(first);
  const [, setShown] = useState(language);
  session.role = identity?.role ?? "";
  session.expired = () => setIdentity(undefined);
  const choose = (next: string) => {
    setLanguage(next);
    setShown(next);
  };
  const logOut = () => void request("/v1/auth:logout", { method: "POST" }).then(
    () => location.reload(), (failure: Problem) => alert(failure.message));
  return (
    <>
      <header class="top">
        <img src="/icon.svg" alt="" width="24" height="24" />
        <strong>presenced</strong>
        <div class="tools">
          {identity && <span>{identity.user} · {identity.role}</span>}
          <select aria-label={t("Language")} value={language} onChange={(e) => choose(e.currentTarget.value)}>
            <option value="en" lang="en">English</option>
            <option value="ko" lang="ko">한국어</option>
          </select>
          {identity && !identity.user.startsWith("CN=") && <button onClick={logOut}>{t("Log out")}</button>}
        </div>
      </header>
      {problem ? <main><ProblemNotice problem={problem} /></main>
        : identity ? <Console key={language} /> : <Login done={setIdentity} refusal={refusal} />}
    </>
  );
}

async function start(): Promise<void> {
  const refusal = await finishSingleSignOn().then(() => undefined, (failure: Problem) => failure);
  const identity = request("/v1/auth:getIdentity").then((response) => response.json() as Promise<Identity>, () => undefined);
  const problem = await loadApi().then(() => undefined, (failure: Problem) => failure);
  render(<App first={await identity} problem={problem} refusal={refusal} />, document.body);
}

void start();
