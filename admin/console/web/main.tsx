// SPDX-License-Identifier: Apache-2.0
// The console's frame: login, navigation and language. Pages are addressed as #/PAGE/ARGUMENT.
import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { kinds, loadApi, request, session, type Problem } from "./core/api";
import { language, setLanguage, t } from "./core/i18n";
import { href } from "./core/links";
import { useLive, type Live } from "./core/live";
import type { Identity } from "./core/messages";
import { finishSingleSignOn, Login } from "./pages/login";
import { isForRole, menuOf, objectPage, type Entry } from "./pages/menu";
import {
  ProblemCount,
  ProblemNotices,
  Problems,
  problemsOf,
  useProblems,
} from "./pages/problems";
import { UserSearch } from "./pages/search";
import { ActionHost } from "./ui/action";
import { ProblemNotice } from "./ui/widgets";
import "./style.css";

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
  const others = status.nodes.filter(
    (node) => node.name !== status.nodeName && node.health !== "DOWN" && node.consoleUrl,
  );
  return (
    <p role="alert" class="notice bad">
      {t(
        "{0} does not answer. This page shows the state at {1}.",
        status.nodeName,
        new Date(staleSince).toLocaleTimeString(language),
      )}
      {others.map((node) => (
        <>
          {" "}
          <a href={node.consoleUrl}>{t("Open {0}", node.name)}</a>
        </>
      ))}
    </p>
  );
}

function Pages({ live }: { live: Live }) {
  const [asked = "", rest = ""] = useRoute();
  const problems = useProblems(live);
  const isEmpty = !live.status.isInitialised;
  useEffect(() => {
    if (isEmpty && !asked) location.hash = href("deployment");
  }, [isEmpty, asked]);
  const [path, argument] =
    asked === "objects" ? [`objects/${rest}`, ""] : [asked || "overview", rest];
  const groups = menuOf(live.kind);
  const others = kinds
    .filter(({ clusters }) => clusters.includes(live.kind))
    .map(objectPage)
    .map((page) => ({ title: page.title, pages: [page] }));
  const entry = [...groups.flatMap(([, entries]) => entries), ...others].find(({ pages }) =>
    pages.some((page) => page.path === path),
  );
  const page = entry?.pages.find((each) => each.path === path);
  const tabs = page?.title ? (entry?.pages.filter(({ title }) => title) ?? []) : [];
  document.title = `${page?.title || argument || t("No such page")} · presenced`;
  const count = (pages: Entry["pages"]) => (
    <ProblemCount
      findings={problemsOf(
        problems,
        pages.map((each) => each.path),
      )}
    />
  );
  const link = (each: Entry) => (
    <a
      href={href(each.pages[0]?.path ?? "")}
      aria-current={each === entry ? "true" : undefined}
    >
      {each.title}
      {count(each.pages)}
    </a>
  );
  const folded = groups.flatMap(([, entries]) => entries).filter((each) => !isForRole(each));
  return (
    <div class="frame">
      <nav class="menu" aria-label={t("Pages")}>
        {groups.map(
          ([title, entries]) =>
            entries.some(isForRole) && (
              <div>
                {title && <h2>{title}</h2>}
                {entries.filter(isForRole).map(link)}
              </div>
            ),
        )}
        {folded.length > 0 && (
          <details open={entry && folded.includes(entry)}>
            <summary>{t("Other pages")}</summary>
            {folded.map(link)}
          </details>
        )}
      </nav>
      <main
        key={`${path}/${argument}`}
        class={live.staleSince ? "stale" : ""}
        data-page={argument ? `${path}/${argument}` : path}
      >
        {page?.title !== "" && <h1>{entry?.title ?? t("No such page")}</h1>}
        {tabs.length > 1 && (
          <nav class="tabs" aria-label={entry?.title}>
            {tabs.map((tab) => (
              <a href={href(tab.path)} aria-current={tab === page ? "page" : undefined}>
                {tab.title}
                {count([tab])}
              </a>
            ))}
          </nav>
        )}
        <StaleNotice live={live} />
        {!["checks", "deployment"].includes(path) && (
          <ProblemNotices findings={problemsOf(problems, [path])} />
        )}
        {page ? (
          <Problems.Provider value={problems}>
            <ActionHost>
              <page.View live={live} argument={argument} />
            </ActionHost>
          </Problems.Provider>
        ) : (
          <p class="empty">
            {t("This cluster has no such page, or your role may not open it.")}
          </p>
        )}
      </main>
    </div>
  );
}

function Console() {
  const { live, problem } = useLive();
  return live ? (
    <Pages live={live} />
  ) : (
    <main>
      <ProblemNotice problem={problem} />
    </main>
  );
}

function App({
  first,
  problem,
  refusal,
}: {
  first?: Identity;
  problem?: Problem;
  refusal?: Problem;
}) {
  const [identity, setIdentity] = useState(first);
  const [, setShown] = useState(language);
  session.user = identity?.user ?? "";
  session.role = identity?.role ?? "";
  session.expired = () => setIdentity(undefined);
  const choose = (next: string) => {
    setLanguage(next);
    setShown(next);
  };
  const logOut = () =>
    void request("/v1/auth:logout", { method: "POST" }).then(
      () => location.reload(),
      (failure: Problem) => alert(failure.message),
    );
  return (
    <>
      <header class="top">
        <img src="/icon.svg" alt="" width="24" height="24" />
        <strong>presenced</strong>
        {identity && <UserSearch />}
        <div class="tools">
          {identity && (
            <span>
              {identity.user} · {identity.role}
            </span>
          )}
          <select
            aria-label={t("Language")}
            value={language}
            onChange={(e) => choose(e.currentTarget.value)}
          >
            <option value="en" lang="en">
              English
            </option>
            <option value="ko" lang="ko">
              한국어
            </option>
          </select>
          {identity && !identity.user.startsWith("CN=") && (
            <button onClick={logOut}>{t("Log out")}</button>
          )}
        </div>
      </header>
      {problem ? (
        <main>
          <ProblemNotice problem={problem} />
        </main>
      ) : identity ? (
        <Console key={language} />
      ) : (
        <Login done={setIdentity} refusal={refusal} />
      )}
    </>
  );
}

async function start(): Promise<void> {
  const refusal = await finishSingleSignOn().then(
    () => undefined,
    (failure: Problem) => failure,
  );
  const identity = request("/v1/auth:getIdentity").then(
    (response) => response.json() as Promise<Identity>,
    () => undefined,
  );
  const problem = await loadApi().then(
    () => undefined,
    (failure: Problem) => failure,
  );
  render(<App first={await identity} problem={problem} refusal={refusal} />, document.body);
}

void start();
