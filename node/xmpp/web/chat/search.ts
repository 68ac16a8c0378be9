// SPDX-License-Identifier: Apache-2.0
// The directory search (XEP-0055) above the lists of rooms and contacts, and the room search.
import { child, type Core, extend, html, stx } from "./converse";
import { type Person, search } from "./directory";
import { t } from "./i18n";
import { presenceLine } from "./presence";

const TYPING_MS = 250;

/** XEP-0433. Converse has only its predecessor. */
async function searchRooms(core: Core, text: string): Promise<{ label: string; value: string }[]> {
  const result = await core.api.sendIQ(stx`<iq xmlns="jabber:client" type="get" to="${core.api.settings.get("muc_search_service")}">
    <search xmlns="urn:xmpp:channel-search:0:search"><x xmlns="jabber:x:data" type="submit">
      <field var="FORM_TYPE" type="hidden"><value>urn:xmpp:channel-search:0:search-params</value></field>
      <field var="q"><value>${text}</value></field></x></search></iq>`);
  return [...result.querySelectorAll("result > item")].map((item) => {
    const value = item.getAttribute("address") ?? "";
    return { label: `${child(item, "name")?.textContent ?? ""} (${value})`, value };
  });
}

export function defineSearch(core: Core): void {
  core.api.elements.define("directory-search", class extends core.exports.CustomElement {
    text = "";
    people: Person[] = [];
    notice = "";
    timer = 0;

    show(people: Person[], notice = "") {
      Object.assign(this, { people, notice });
      this.requestUpdate();
    }

    onInput(value: string) {
      const text = (this.text = value.trim());
      const run = () => search(core, text).then(
        (people) => text === this.text && this.show(people, people.length > 0 ? "" : t("Nobody was found.")),
        () => text === this.text && this.show([], t("The directory search is not available.")));
      clearTimeout(this.timer);
      if (text) this.timer = window.setTimeout(() => void run(), TYPING_MS);
      else this.show([]);
    }

    choose(action: Promise<unknown>) {
      this.onInput((this.querySelector("input")!.value = ""));
      action.catch(() => this.show([], t("The server cannot be reached. Try again.")));
    }

    row({ jid, name }: Person) {
      const isListed = jid === core.session.get("bare_jid") || core.state.roster?.get(jid)?.get("subscription");
      return html`<li>
        <button type="button" class="person" @click=${() => this.choose(core.api.chats.open(jid, { name }, true))}>
          <strong>${name}</strong><small>${jid}</small>${presenceLine(jid)}</button>
        ${isListed ? "" : html`<button type="button" class="text-button"
          @click=${() => this.choose(core.api.contacts.add({ jid, name }))}>${t("Add")}</button>`}</li>`;
    }

    override render() {
      return html`<input type="search" class="form-control" maxlength="100" placeholder=${t("Search the directory")}
          aria-label=${t("Search the directory")} @input=${(event: Event) => this.onInput((event.target as HTMLInputElement).value)}>
        <ul>${this.people.map((person) => this.row(person))}</ul>
        ${this.notice && html`<p role="status">${this.notice}</p>`}`;
    }
  });
  const listRooms = (text: string) => searchRooms(core, text).catch(() => []);
  extend(core, "converse-autocomplete", (original, view) => {
    if (view.getAttribute("name") === "chatroom") Object.assign(view, { list: listRooms });
    return original;
  });
  extend(core, "converse-user-profile", (original) => html`${original}<directory-search></directory-search>`);
}
