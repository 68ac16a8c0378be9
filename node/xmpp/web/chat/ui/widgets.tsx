// SPDX-License-Identifier: Apache-2.0
// Small parts and hooks that all screens use.
import { CircleAlert, LoaderCircle, type LucideIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../i18n";
import { explain } from "../state/client";

const TYPING_PAUSE_MS = 180;

interface IconButtonProps {
  icon: LucideIcon;
  label: string;
  onClick: (button: HTMLElement) => void;
  isPressed?: boolean;
  hasMenu?: boolean;
  look?: string;
}

export function IconButton({
  icon: Icon,
  label,
  onClick,
  isPressed,
  hasMenu,
  look = "",
}: IconButtonProps) {
  return (
    <button
      type="button"
      class={`icon-button ${look}`}
      aria-label={label}
      title={label}
      aria-pressed={isPressed}
      aria-haspopup={hasMenu ? "menu" : undefined}
      onClick={(event) => onClick(event.currentTarget)}
    >
      <Icon />
    </button>
  );
}

export function Spinner() {
  return <LoaderCircle class="spinner" />;
}

export function Loading() {
  return (
    <p class="loading" aria-busy>
      <Spinner />
      {t("Loading…")}
    </p>
  );
}

export function Problem({ text, children }: { text: string; children?: ComponentChildren }) {
  return text ? (
    <p role="alert" class="problem">
      <CircleAlert />
      <span>{text}</span>
      {children}
    </p>
  ) : null;
}

export function Empty({
  icon: Icon,
  title,
  children,
}: {
  icon: LucideIcon;
  title: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="empty">
      <span class="emblem">
        <Icon />
      </span>
      <strong>{title}</strong>
      {children}
    </div>
  );
}

/** Calls `reached` when it comes near the screen. Give it a new key for each page. */
export function ListEnd({ reached }: { reached: () => void }) {
  const marker = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => entries.some(({ isIntersecting }) => isIntersecting) && reached(),
    );
    observer.observe(marker.current!);
    return () => observer.disconnect();
  }, []);
  return (
    <div ref={marker} class="list-end">
      <Spinner />
    </div>
  );
}

/** While an input method composes a syllable, Enter and the arrow keys belong to it. Safari reports only the key code. */
export function isComposing(event: KeyboardEvent): boolean {
  return event.isComposing || event.keyCode === 229;
}

/** Moves the focus among the elements that match the selector, by the arrow keys, Home and End. */
export function moveFocus(event: KeyboardEvent, selector: string, step = 1): void {
  const all = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>(selector)];
  const at = all.findIndex((one) => one.contains(document.activeElement));
  const sideways: Record<string, number> =
    step > 1 ? { ArrowRight: at + 1, ArrowLeft: at - 1 } : {};
  const targets: Record<string, number> = {
    ArrowDown: at + step,
    ArrowUp: at < 0 ? all.length - 1 : at - step,
    Home: 0,
    End: all.length - 1,
    ...sideways,
  };
  const next = targets[event.key];
  if (next === undefined || event.altKey) return;
  event.preventDefault();
  all[next]?.focus();
}

export interface Answer<T> {
  data?: T;
  problem: string;
  /** `data` is that of the former key. */
  isLoading: boolean;
}

/** Runs the request again when the key changes. isTyped: it waits for a pause. */
export function useRequest<T>(
  key: string,
  request: () => Promise<T>,
  isTyped = false,
): Answer<T> {
  const [answer, setAnswer] = useState<{ key?: string; data?: T; problem: string }>({
    problem: "",
  });
  useEffect(() => {
    let isWanted = true;
    const run = () =>
      request().then(
        (data) => isWanted && setAnswer({ key, data, problem: "" }),
        (error) => isWanted && setAnswer({ key, problem: explain(error) }),
      );
    const timer = setTimeout(() => void run(), isTyped ? TYPING_PAUSE_MS : 0);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [key]);
  return { ...answer, isLoading: answer.key !== key };
}

/** The highlighted option of a combo box, which returns to the first when `key` changes. */
export function useOptions(key: string, count: number, choose: (index: number) => void) {
  const [state, setState] = useState({ key, index: 0 });
  const active = state.key === key ? Math.min(state.index, count - 1) : 0;
  useEffect(
    () =>
      document
        .querySelector("[role=option][aria-selected=true]")
        ?.scrollIntoView({ block: "nearest" }),
    [active],
  );
  /** Returns whether it has handled the key. */
  const onKeyDown = (event: KeyboardEvent): boolean => {
    if (
      count === 0 ||
      isComposing(event) ||
      !["ArrowDown", "ArrowUp", "Enter"].includes(event.key)
    )
      return false;
    event.preventDefault();
    if (event.key === "Enter") choose(active);
    else
      setState({ key, index: (active + (event.key === "ArrowDown" ? 1 : count - 1)) % count });
    return true;
  };
  const option = (list: string, index: number) => ({
    id: `${list}-${index}`,
    role: "option" as const,
    "aria-selected": index === active,
    onMouseDown: (event: Event) => event.preventDefault(), // the field keeps the focus
    onClick: () => choose(index),
  });
  return { active, onKeyDown, option };
}
