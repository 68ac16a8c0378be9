// SPDX-License-Identifier: Apache-2.0
import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";
import type { Problem } from "../core/api";
import { t, translate } from "../core/i18n";
import type { Query } from "../core/live";

export type Tone = "good" | "warn" | "bad" | "plain";

const TONES: [RegExp, Tone][] = [
  [/^(OK|ok|PASS|Healthy|Done|Normal|Synchronized|Up to Date|succeeded|passed|free|up)$/, "good"],
  [/^(DOWN|FAIL|Unreachable|Refused|failed|failing|down|Down|error|.*Failed Mode|[A-Z_]{7,})$/, "bad"],
  [/^(Optional|To do|Local|never|cancelled|queued|running|uploading|waiting|meeting|create|update)$/, "plain"],
];

export function toneOf(state: string): Tone {
  return state === "DEGRADED" ? "warn" : (TONES.find(([pattern]) => pattern.test(state))?.[1] ?? "warn");
}

export function Badge({ state }: { state: string }) {
  return state ? <span class={`badge ${toneOf(state)}`}>{translate(state)}</span> : null;
}

export function ProblemNotice({ problem }: { problem?: Problem }) {
  if (!problem) return null;
  return (
    <p role="alert" class="notice bad">
      {translate(problem.message)} {problem.hint && <small>{problem.hint}</small>}
    </p>
  );
}

export function Loaded<T>({ query, children }: { query: Query<T>; children: (data: T) => ComponentChildren }) {
  return (
    <>
      <ProblemNotice problem={query.problem} />
      {query.data !== undefined ? children(query.data) : !query.problem && <p class="muted" aria-busy>{t("Loading…")}</p>}
    </>
  );
}

interface SectionProps {
  title: string;
  /** The equivalent presencectl command. */
  command?: string;
  tools?: ComponentChildren;
  children: ComponentChildren;
}

export function Section({ title, command, tools, children }: SectionProps) {
  return (
    <section aria-label={title}>
      <header>
        <h2>{title}</h2>
        {command && <code>presencectl {command}</code>}
        <div class="tools">{tools}</div>
      </header>
      {children}
    </section>
  );
}

export function Dialog({ title, close, children }: { title: string; close: () => void; children: ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} onClose={close} aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {children}
    </dialog>
  );
}

export function Search({ name, search }: { name: string; search: (text: string) => void }) {
  return <input type="search" aria-label={name} placeholder={name} onInput={(e) => search(e.currentTarget.value.trim())} />;
}
