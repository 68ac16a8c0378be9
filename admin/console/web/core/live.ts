// SPDX-License-Identifier: Apache-2.0
// The event stream, and queries that reload when it reports a change.
import { useEffect, useRef, useState } from "preact/hooks";
import { call, Problem, request, type OperationId, type Reply, type Request } from "./api";
import type { ClusterStatus, Event, MetricSample } from "./messages";

/** The server sets the status of every event. */
type ClusterEvent = Required<Event>;

const HISTORY = 600;
const CONNECT_MS = 20000;
const SILENCE_MS = 4000;
const RETRY_MS = 1000;
/** A query that took a time T is polled again after this many times T, so long lists put little load on the node. */
const POLL_PAUSE = 10;
const POLL_PAUSE_MAX_MS = 10000;

/** A topic for data without a change notice: it is reloaded every few seconds. */
export const POLL = "poll";
/** A topic for data whose reading is audited or costly: it is reloaded only after an action, or on request. */
export const ON_ACTION = "action";

export interface Live {
  status: ClusterStatus;
  kind: string;
  samples: MetricSample[];
  /** When the last event came, if the stream has stopped since. */
  staleSince?: number;
}

/** No topics: everything may have changed. */
const listeners = new Set<(topics?: string[]) => void>();

export function announce(topics?: string[]): void {
  for (const listener of listeners) listener(topics);
}

// Not EventSource, which hides the status code and cannot detect a silent connection.
async function readEvents(
  after: string,
  stop: AbortSignal,
  each: (event: ClusterEvent) => void,
) {
  const silence = new AbortController();
  const watch = (ms: number) => setTimeout(() => silence.abort(), ms);
  let timer = watch(CONNECT_MS);
  const signal = AbortSignal.any([stop, silence.signal]);
  const response = await request(`/v1/events?after=${after}`, {
    signal,
    headers: { accept: "text/event-stream" },
  });
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
    clearTimeout(timer);
    timer = watch(SILENCE_MS);
    const blocks = (rest + chunk.value).split("\n\n");
    rest = blocks.pop() ?? "";
    for (const block of blocks) {
      if (block.startsWith("event: problem")) throw new Error(block);
      each(JSON.parse(block.slice(block.indexOf("data: ") + 6)) as ClusterEvent);
    }
  }
  clearTimeout(timer);
}

export function useLive(): { live?: Live; problem?: Problem } {
  const [live, setLive] = useState<Live>();
  const [problem, setProblem] = useState<Problem>();
  useEffect(() => {
    const stop = new AbortController();
    let after = "0",
      count = 0,
      heard = Date.now(),
      hasGap = false;
    const take = (event: ClusterEvent) => {
      after = event.eventId;
      heard = Date.now();
      setLive((old) => ({
        status: event.status,
        kind: event.clusterKind,
        samples: [...(old?.samples ?? []), ...event.samples].slice(-HISTORY),
      }));
      announce(hasGap ? undefined : [...event.changed, ...(++count % 2 ? [] : [POLL])]);
      hasGap = false;
    };
    void (async () => {
      while (!stop.signal.aborted) {
        await readEvents(after, stop.signal, take).catch((error: unknown) => {
          if (error instanceof Problem) setProblem(error);
          setLive((old) => old && { ...old, staleSince: heard });
          hasGap = true;
          return new Promise((resume) => setTimeout(resume, RETRY_MS));
        });
      }
    })();
    return () => stop.abort();
  }, []);
  return { live, problem };
}

export interface Query<T> {
  data?: T;
  problem?: Problem;
}

/** Loads when `key` changes, and again for each topic. At most one request is in flight. */
export function useLoad<T>(key: string, load: () => Promise<T>, topics: string[]): Query<T> {
  const [query, setQuery] = useState<Query<T>>({});
  const latest = useRef(load);
  latest.current = load;
  useEffect(() => {
    let isCurrent = true,
      isBusy = false,
      isDue = false,
      pollAt = 0;
    const reload = async () => {
      isDue = true;
      if (isBusy) return;
      isBusy = true;
      while (isDue && isCurrent) {
        isDue = false;
        const began = Date.now();
        await latest.current().then(
          (data) => isCurrent && setQuery({ data }),
          (problem: Problem) =>
            isCurrent &&
            setQuery((old) => ({ data: problem.status ? undefined : old.data, problem })),
        );
        pollAt = Date.now() + Math.min((Date.now() - began) * POLL_PAUSE, POLL_PAUSE_MAX_MS);
      }
      isBusy = false;
    };
    const listener = (changed?: string[]) => {
      const isWanted = (topic: string) =>
        topics.includes(topic) && (topic !== POLL || (!isBusy && Date.now() >= pollAt));
      if (topics.length && (!changed || changed.some(isWanted))) void reload();
    };
    listeners.add(listener);
    void reload();
    return () => {
      isCurrent = false;
      listeners.delete(listener);
    };
  }, [key]);
  return query;
}

export function useQuery<Id extends OperationId>(
  id: Id,
  values: Request<Id>,
  topics: string[],
): Query<Reply<Id>> {
  return useLoad(id + JSON.stringify(values), () => call(id, values), topics);
}
