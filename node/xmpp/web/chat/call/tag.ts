// SPDX-License-Identifier: Apache-2.0
// A plain XML tree for Jingle. This folder is a script of its own, without the page's XML library.

export interface Tag {
  name: string;
  attributes: Record<string, string | undefined>;
  children: Tag[];
  text?: string;
}

export function tag(
  name: string,
  values: Record<string, string | number | undefined> = {},
  children: Tag[] = [],
): Tag {
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return {
    name,
    attributes: Object.fromEntries(given.map(([key, value]) => [key, String(value)])),
    children,
  };
}

export function all(parent: Tag | undefined, name: string): Tag[] {
  return parent?.children.filter((one) => one.name === name) ?? [];
}

export function first(parent: Tag | undefined, name: string): Tag | undefined {
  return all(parent, name)[0];
}

/** A line break in a value would begin a new line of SDP. */
export function fromElement(element: Element): Tag {
  const oneLine = (text: string) => text.replace(/\s+/g, " ").trim();
  return {
    name: element.localName,
    attributes: Object.fromEntries(
      [...element.attributes].map(({ name, value }) => [name, oneLine(value)]),
    ),
    children: [...element.children].map(fromElement),
    text: oneLine(element.textContent),
  };
}

export function toXml({ name, attributes, children, text }: Tag): string {
  const escape = (value = "") => value.replace(/[<>&"]/g, (mark) => `&#${mark.charCodeAt(0)};`);
  const written = Object.entries(attributes).map(
    ([key, value]) => ` ${key}="${escape(value)}"`,
  );
  return `<${name}${written.join("")}>${children.map(toXml).join("") || escape(text)}</${name}>`;
}
