// SPDX-License-Identifier: Apache-2.0
// The frame of the page, and the keys that work everywhere.
import { Compass, MessageSquarePlus, Users } from "lucide-preact";
import { useEffect } from "preact/hooks";
import { site } from "../connection/site";
import { t } from "../i18n";
import { resourceOf } from "../model/jid";
import { spoken } from "../state/alerts";
import { calls } from "../state/call";
import { me, stream } from "../state/client";
import { guest } from "../state/guest";
import { list, listed } from "../state/inbox";
import { person } from "../state/people";
import { farewell } from "../state/session";
import { toasts } from "../state/store";
import { openConversation, view } from "../state/view";
import { Banner } from "./banner";
import { CallView } from "./call";
import { addFiles } from "./composer";
import { ConversationView } from "./conversation";
import { Farewell } from "./farewell";
import { focusFinder } from "./finder";
import { Brand, UpdateNotice } from "./installed";
import { Layers } from "./layers";
import { showBrowseRooms, showNewRoom } from "./room_dialogs";
import { Sidebar } from "./sidebar";

function onKeyDown(event: KeyboardEvent): void {
  if (event.code === "KeyA" && event.altKey && event.shiftKey && calls.current?.isOffered) {
    event.preventDefault();
    void calls.current.answer(false);
  }
  if (farewell ?? document.querySelector("dialog[open]")) return;
  if (event.code === "KeyK" && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    focusFinder();
  } else if (event.altKey && (event.key === "ArrowDown" || event.key === "ArrowUp")) {
    const all = listed();
    const next =
      all[all.findIndex((one) => one === view.open) + (event.key === "ArrowDown" ? 1 : -1)];
    event.preventDefault();
    if (next) openConversation(next);
  }
}

/** A file that is dropped on a conversation of the list is attached there. Elsewhere the browser would open it. */
function dropOnList(event: DragEvent): void {
  if (event.defaultPrevented || !event.dataTransfer?.types.includes("Files")) return;
  const row = (event.target as Element).closest<HTMLElement>("#sidebar .row[data-jid]");
  event.preventDefault();
  if (!row) event.dataTransfer.dropEffect = "none";
  else if (event.type === "drop") {
    row.click();
    if (view.open?.jid === row.dataset.jid) addFiles(view.open!, event.dataTransfer.files);
  }
}

function Welcome() {
  const { name } = person(me);
  const starts = [
    [
      true,
      MessageSquarePlus,
      t("Write to a colleague"),
      t("Find anybody by name or number."),
      focusFinder,
    ],
    [
      site.mayCreateRooms,
      Users,
      t("Create a room"),
      t("A lasting place for a team or a topic."),
      () => showNewRoom(),
    ],
    [site.hasRooms, Compass, t("Browse rooms"), t("Join the public rooms."), showBrowseRooms],
  ] as const;
  return (
    <main class="welcome">
      <Brand />
      <h1>{name ? t("Welcome, {0}", name) : t("Welcome")}</h1>
      {!guest && <p>{t("Choose a conversation, or start a new one.")}</p>}
      <div class="starts">
        {starts.map(
          ([isOffered, Icon, title, text, action]) =>
            isOffered &&
            !guest && (
              <button onClick={action}>
                <span class="emblem">
                  <Icon />
                </span>
                <strong>{title}</strong>
                <small>{text}</small>
              </button>
            ),
        )}
      </div>
    </main>
  );
}

export function App() {
  const { open } = view;
  useEffect(() => {
    addEventListener("keydown", onKeyDown);
    for (const type of ["dragover", "drop"] as const) addEventListener(type, dropOnList);
  }, []);
  if (farewell) return <Farewell {...farewell} />;
  return (
    <>
      <Banner />
      <UpdateNotice />
      <CallView />
      <div
        id="app"
        class={open ? "has-open" : ""}
        data-ready={stream.isConnected && list.isLoaded}
        data-resource={resourceOf(stream.jid)}
      >
        <Sidebar />
        {open ? <ConversationView key={open.jid} conversation={open} /> : <Welcome />}
      </div>
      <div class="toasts" role="status">
        {toasts.map(({ text, isProblem }) => (
          <p key={text} class={isProblem ? "bad" : ""}>
            {text}
          </p>
        ))}
      </div>
      <div class="unseen" role="log">
        {spoken}
      </div>
      <Layers />
    </>
  );
}
