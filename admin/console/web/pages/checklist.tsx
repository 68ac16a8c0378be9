// SPDX-License-Identifier: Apache-2.0
// A step of the deployment checklist, and the checks that decide its state.
import { createContext, type ComponentChildren } from "preact";
import { useContext } from "preact/hooks";
import { call } from "../core/api";
import { capitalize, t } from "../core/i18n";
import { useLoad, type Query } from "../core/live";
import type { Finding } from "../core/messages";
import { Badge, Hint, type Tone } from "../ui/widgets";

const SHOWN_MAX = 3;

/** A run of some families of checks. It has no data and no problem until it ends. */
interface Run extends Query<Finding[]> {
  families: string[];
}

/** Runs the checks again when `inputs` change. The findings for earlier inputs are dropped. */
export function useRun(families: string[], inputs: unknown): Run {
  const key = JSON.stringify(inputs);
  const { data, problem } = useLoad(
    key,
    async () => ({ key, ...(await call("CheckService_Run", { families })) }),
    [],
  );
  return { families, problem, data: data?.key === key ? data.findings : undefined };
}

export const Runs = createContext<Run[]>([]);

export const isProblem = ({ state, isNote }: Finding) => state !== "PASS" || isNote;

/** The findings with these IDs or of these families. */
export function useFindings(checks: string[]) {
  const runs = useContext(Runs).filter(({ families }) =>
    checks.some((check) => families.includes(check.replace(/\..*/, ""))),
  );
  return {
    findings: runs
      .flatMap(({ data }) => data ?? [])
      .filter(({ id, family }) => checks.includes(id) || checks.includes(family)),
    isRunning: runs.some(({ data, problem }) => !data && !problem),
    isComplete: runs.every(({ data }) => data),
  };
}

export interface StepProps {
  id: string;
  title: string;
  /** The step's objects or settings exist. By default: one of its checks has a finding. */
  isConfigured?: boolean;
  /** IDs or families. Each warning, failure or note among them keeps the step from being done. */
  checks?: string[];
  /** By default a step with checks is tested once one of them has passed. */
  isTested?: boolean;
  isOptional?: boolean;
  detail?: ComponentChildren;
  tools?: ComponentChildren;
  children?: ComponentChildren;
}

export function Step({ id, title, checks = [], detail, tools, children, ...step }: StepProps) {
  const { findings, isRunning, isComplete } = useFindings(checks);
  const { isTested = !checks.length || findings.length > 0, isOptional } = step;
  const isConfigured = step.isConfigured ?? (!isComplete || findings.length > 0);
  const problems = [
    ...new Map(findings.filter(isProblem).map((finding) => [finding.seen, finding])).values(),
  ];
  const badge = (): [string, Tone] => {
    if (!isConfigured) return [isOptional ? t("Optional") : t("To do"), "plain"];
    if (isRunning) return [t("Checking…"), "plain"];
    if (problems.length)
      return [
        t("Needs a fix"),
        problems.some(({ state }) => state === "FAIL") ? "bad" : "warn",
      ];
    return isComplete && isTested ? [t("Done"), "good"] : [t("Not tested"), "plain"];
  };
  const [state, tone] = badge();
  return (
    <li data-step={id}>
      <div class="step">
        <div>
          {title}
          <small>{detail}</small>
        </div>
        <div class="tools">{tools}</div>
        <Badge state={state} tone={tone} />
      </div>
      {isConfigured &&
        problems.slice(0, SHOWN_MAX).map((finding) => (
          <div class={`notice ${finding.state === "FAIL" ? "bad" : "warn"}`}>
            {capitalize(finding.seen)} <Hint text={finding.fix} />
          </div>
        ))}
      {isConfigured && problems.length > SHOWN_MAX && (
        <a href="#/checks">{t("More findings: {0}", problems.length - SHOWN_MAX)}</a>
      )}
      {children}
    </li>
  );
}
