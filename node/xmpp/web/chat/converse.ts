// SPDX-License-Identifier: Apache-2.0
// The parts of Converse that the plugin uses. index.html loads it first.

export interface Model {
  get(key: string): string | undefined;
  set(key: string, value: unknown, options?: { silent: boolean }): void;
}

/** A Lit element without a shadow root. */
export interface View extends HTMLElement {
  model: Model;
  render(): unknown;
  requestUpdate(): void;
  connectedCallback(): void;
  disconnectedCallback(): void;
}

export interface Stanza {
  tree(): Element;
}

/** Strophe's connection. */
export interface Connection {
  jid: string;
  connected: boolean;
  authenticated: boolean;
  do_bind: boolean;
  features: Element;
  addHandler(handler: (stanza: Element) => boolean, namespace: string, name: string): object;
  deleteHandler(handler: object): void;
  getUniqueId(): string;
  _proto: { socket: unknown; _connect(): void };
  _changeConnectStatus(status: number): void;
  _dataRecv(wrapper: Element): void;
  _doDisconnect(): void;
}

export interface Core {
  session: Model;
  exports: {
    CustomElement: new () => View;
    Message: { prototype: { setContact: () => unknown } };
    Presence: { prototype: { getHighestPriorityResource: () => Model | undefined } };
  };
  state: {
    profile: Model & { constructPresence(attributes: object): Promise<Stanza> };
    roster?: { get(jid: string): Model | undefined };
  };
  api: {
    chatboxes: {
      create: (jid: string, attributes: { type?: string }, model: unknown) => Promise<Model | null>;
      get(jid: string): Promise<Model | undefined>;
    };
    chats: { open(jid: string, attributes: object, force: boolean): Promise<unknown> };
    connection: { get(): Connection };
    contacts: { add(attributes: { jid: string; name: string }): Promise<unknown> };
    disco: {
      own: { features: { add(feature: string): void } };
      supports(feature: string, jid: string): Promise<boolean>;
    };
    elements: { define(name: string, element: new () => View): void; registry: Record<string, { prototype: View }> };
    emojis: { initialize(): Promise<void> };
    listen: { on<A extends unknown[]>(event: string, handler: (...values: A) => unknown): void };
    send(stanza: Stanza | Element): void;
    sendIQ(stanza: Stanza): Promise<Element>;
    settings: { get(key: string): unknown; set(key: string, value: unknown): void };
    trigger(event: string, ...values: unknown[]): Promise<void>;
    user: { logout(): Promise<void> };
  };
}

/** Strophe's SCRAM mechanisms keep their state in the connection that they are given. */
export interface ScramState {
  authcid: string;
  pass: string;
  _sasl_data: Record<string, string>;
}

export type Scram = new () => {
  clientChallenge(state: ScramState): string;
  onChallenge(state: ScramState, challenge: string): Promise<string>;
};

declare global {
  const converse: {
    initialize(settings: object): Promise<void>;
    plugins: { add(name: string, plugin: { initialize(this: { _converse: Core }): void }): void };
    env: {
      html: (strings: TemplateStringsArray, ...values: unknown[]) => unknown;
      render: (template: unknown, container: HTMLElement) => void;
      stx: (strings: TemplateStringsArray, ...values: unknown[]) => Stanza;
      sprintf: (format: string, ...values: unknown[]) => string;
      i18n: { translate: (text: string, values?: unknown[]) => string };
      Strophe: {
        Status: { CONNECTED: number };
        SASLSHA1: Scram;
        SASLSHA256: Scram;
        SASLSHA512: Scram;
        xmlescape(text: string): string;
      };
    };
  };
}

export const { html, render, stx, Strophe } = converse.env;

export function parseXml(text: string): Element {
  return new DOMParser().parseFromString(text, "text/xml").documentElement;
}

export function child(parent: Element | undefined, name: string): Element | undefined {
  return [...(parent?.children ?? [])].find((element) => element.localName === name);
}

export function bare(jid: string): string {
  return jid.replace(/\/.*/s, "");
}

/** Changes what one of Converse's elements renders. */
export function extend(core: Core, name: string, wrap: (original: unknown, view: View) => unknown): void {
  const prototype = core.api.elements.registry[name]!.prototype;
  const original = Reflect.get<View, "render">(prototype, "render");
  prototype.render = function (this: View) {
    return wrap(original.call(this), this);
  };
}
