// SPDX-License-Identifier: Apache-2.0
// Corrections to the behaviour of Converse 14. Check each after an update.
import { child, type Core, type Model, type Stanza, type View } from "./converse";

/** Converse leaves <show/> out of the presence that it sends after a reload or when idle. */
function keepDoNotDisturb(core: Core): void {
  core.api.listen.on("constructedPresence", (_: unknown, stanza: Stanza) => {
    const element = stanza.tree();
    const show = core.state.profile.get("show");
    if (show && !element.hasAttribute("type") && !child(element, "show"))
      element.appendChild(element.ownerDocument.createElementNS(element.namespaceURI, "show")).textContent = show;
    return stanza;
  });
}

/** Converse notifies only in a hidden tab, and also during Do Not Disturb. */
function notifyWithoutFocus(core: Core): void {
  const update = () => {
    const isWanted = core.state.profile?.get("show") !== "dnd";
    core.api.settings.set("show_desktop_notifications", isWanted && (document.hasFocus() || "all"));
  };
  for (const event of ["blur", "focus"]) addEventListener(event, update);
  core.api.listen.on("constructedPresence", (_: unknown, stanza: Stanza) => {
    update();
    return stanza;
  });
}

/** A call or a meeting is the presence of a separate resource, which need not have the highest priority. */
function preferBusyResource(core: Core): void {
  const { prototype } = core.exports.Presence;
  const original = prototype.getHighestPriorityResource;
  prototype.getHighestPriorityResource = function (this: { resources: { find(test: (one: Model) => boolean): Model | undefined } }) {
    return this.resources.find((resource) => resource.get("show") === "dnd") ?? original.call(this);
  };
}

/** A menu stops opening once it has moved in the page, as it does on a phone. */
function keepMenusWorking(core: Core): void {
  const { prototype } = core.api.elements.registry["converse-dropdown"]!;
  const original = Reflect.get<View, "connectedCallback">(prototype, "connectedCallback");
  prototype.connectedCallback = function (this: View & { button?: Element; _onButtonClick: EventListener }) {
    original.call(this);
    this.button?.addEventListener("click", this._onButtonClick);
  };
}

/** Converse makes a new feed for each message from the server, so it shows only the first. It also
 * tries to make the server a contact, and does not mark the feed as unread. */
function showServerMessages(core: Core): void {
  const { chatboxes } = core.api, { create } = chatboxes;
  let last = Promise.resolve<Model | null>(null);
  chatboxes.create = (jid, attributes, model) => {
    if (attributes.type !== "headline") return create(jid, attributes, model);
    last = last.catch(() => null).then(async () => await chatboxes.get(jid) ?? create(jid, attributes, model));
    return last;
  };

  const { prototype } = core.exports.Message, { setContact } = prototype;
  prototype.setContact = function (this: Model) {
    return this.get("from")?.includes("@") ? setContact.call(this) : undefined;
  };

  core.api.listen.on("message", ({ chatbox }: { chatbox?: Model }) => {
    if (chatbox?.get("type") !== "headline" || !chatbox.get("hidden")) return;
    const row = document.querySelector(`.list-item[data-headline-jid="${CSS.escape(chatbox.get("jid") ?? "")}"]`);
    row?.classList.add("unread-msgs");
    row?.addEventListener("click", () => row.classList.remove("unread-msgs"), { once: true });
  });
}

export function adjust(core: Core): void {
  const { api } = core;
  keepDoNotDisturb(core);
  notifyWithoutFocus(core);
  preferBusyResource(core);
  keepMenusWorking(core);
  showServerMessages(core);
  // Converse's login page, which shows while it connects, has pictures from other sites.
  for (const name of ["login-form", "footer", "brand-logo", "controlbox-navbar"])
    api.elements.define(`converse-${name}`, class extends core.exports.CustomElement {});
  // Custom emoji are images that are not shipped. The list is loaded now, while this node is up.
  api.listen.on("loadEmojis", (_: unknown, emojis: object) => ({ ...emojis, custom: {} }));
  api.listen.on("connected", () => void api.emojis.initialize());
  // Firefox and Safari ask for this permission only after a click.
  addEventListener("click", () => void window.Notification?.requestPermission(), { once: true });
}
