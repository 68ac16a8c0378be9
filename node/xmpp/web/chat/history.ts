// SPDX-License-Identifier: Apache-2.0
// The dialog that searches a chat's or a room's archive on the server (XEP-0431).
import { bare, child, type Core, html, type Model, render, stx, type View } from "./converse";
import { language, t } from "./i18n";

const MAM = "urn:xmpp:mam:2";
const PAGE = 30;

interface Found {
  from: string;
  to: string;
  time: string;
  text: string;
}

interface Page {
  found: Found[]; // newest first
  before: string | undefined; // where the search continues
}

async function ask(core: Core, archive: string, fields: [string, string][], before: string): Promise<Page> {
  const connection = core.api.connection.get(), id = connection.getUniqueId(), found: Found[] = [];
  const handler = connection.addHandler((stanza) => {
    const result = child(stanza, "result"), forwarded = child(result, "forwarded"), message = child(forwarded, "message");
    const text = child(message, "body")?.textContent;
    if (result?.getAttribute("queryid") === id && stanza.getAttribute("from") === archive && text)
      found.unshift({
        from: message?.getAttribute("from") ?? "",
        to: message?.getAttribute("to") ?? "",
        time: child(forwarded, "delay")?.getAttribute("stamp") ?? "",
        text,
      });
    return true;
  }, MAM, "message");
  try {
    const fin = child(await core.api.sendIQ(stx`<iq xmlns="jabber:client" type="set" to="${archive}">
      <query xmlns="${MAM}" queryid="${id}"><x xmlns="jabber:x:data" type="submit">
        <field var="FORM_TYPE" type="hidden"><value>${MAM}</value></field>
        ${fields.filter(([, value]) => value).map(([name, value]) => stx`<field var="${name}"><value>${value}</value></field>`)}</x>
      <set xmlns="http://jabber.org/protocol/rsm"><max>${String(PAGE)}</max><before>${before}</before></set></query></iq>`), "fin");
    const isComplete = fin?.getAttribute("complete") === "true";
    return { found, before: isComplete ? undefined : child(child(fin, "set"), "first")?.textContent ?? undefined };
  } finally {
    connection.deleteHandler(handler);
  }
}

function openDialog(core: Core, chat: Model): void {
  const jid = chat.get("jid") ?? "", me = core.session.get("bare_jid") ?? "";
  const isRoom = chat.get("type") === "chatroom";
  const dialog = document.body.appendChild(Object.assign(document.createElement("dialog"), { id: "history" }));
  let fields: [string, string][] = [], found: Found[] = [], before: string | undefined, notice = "", turn = 0;

  /** The server answers after a second at the latest, so a long archive takes several requests. */
  const more = async () => {
    const own = ++turn, wanted = found.length + 1;
    notice = t("Searching…");
    show();
    try {
      do {
        const page = await ask(core, isRoom ? jid : me, fields, before ?? "");
        if (own !== turn) return;
        found = [...found, ...page.found];
        before = page.before;
      } while (before && found.length < wanted);
      notice = found.length > 0 ? "" : t("No message was found.");
    } catch {
      if (own !== turn) return;
      notice = t("The search failed. Try again.");
    }
    show();
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    const [words = "", sender = ""] = ["words", "sender"].map((name) => (form.get(name) as string).trim());
    fields = [
      ["{urn:xmpp:fulltext:0}fulltext", words],
      ["{urn:presenced:mam:0}from", isRoom && sender ? `${jid}/${sender}` : sender],
      ["with", isRoom || form.has("all") ? "" : jid],
    ];
    [found, before] = [[], undefined];
    void more();
  };
  const name = (address: string) =>
    isRoom ? address.slice(jid.length + 1) : core.state.roster?.get(bare(address))?.get("nickname") || bare(address);
  const row = ({ from, to, time, text }: Found) => html`<li>
    <strong>${name(from)}${isRoom || [from, to].map(bare).includes(jid) || bare(to) === me ? "" : ` → ${name(to)}`}</strong>
    <time>${new Date(time).toLocaleString(language, { dateStyle: "medium", timeStyle: "short" })}</time><p>${text}</p></li>`;
  const show = () => render(html`
    <header><h2>${t("Search messages")}</h2>
      <button type="button" class="text-button" @click=${() => dialog.close()}>${t("Close")}</button></header>
    <form @submit=${submit}>
      <label>${t("Words")}<input name="words" type="search" maxlength="200" autofocus></label>
      <label>${t("Sender")}${isRoom ? html`<input name="sender" maxlength="100" placeholder=${t("Any nickname")}>` : html`
        <select name="sender"><option value="">${t("Anybody")}</option><option value=${me}>${t("Me")}</option>
          <option value=${jid}>${name(jid)}</option></select>`}</label>
      <button type="submit">${t("Search")}</button>
      ${isRoom ? "" : html`<label class="all"><input name="all" type="checkbox"> ${t("In all my chats")}</label>`}
    </form>
    <ul>${found.map(row)}</ul>
    <p role="status">${notice}</p>
    ${before && !notice ? html`<button type="button" class="text-button more" @click=${() => void more()}>${t("Older messages")}</button>` : ""}`,
  dialog);

  dialog.addEventListener("close", () => {
    turn++;
    dialog.remove();
  });
  show();
  dialog.showModal();
}

export function offerHistorySearch(core: Core): void {
  core.api.listen.on("getHeadingButtons", (view: View, buttons: object[]) => view.model.get("type") === "headline" ? buttons : [{
    name: "search-history",
    a_class: "search-history",
    icon_class: "fa-search",
    i18n_text: t("Search messages"),
    i18n_title: t("Search messages"),
    handler(event: Event) {
      event.preventDefault();
      openDialog(core, view.model);
    },
  }, ...buttons]);
}
