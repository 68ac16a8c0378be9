// SPDX-License-Identifier: Apache-2.0
// The list above the message field that completes a mention or an emoji's name.
import { Users } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../i18n";
import { typedEmoji } from "../model/editing";
import { matches, type Named, typedMention } from "../model/mentions";
import { me, quietly } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import { nameOf, person } from "../state/people";
import type { Room } from "../state/room";
import { loadMembers } from "../state/room_admin";
import { Avatar } from "./avatar";
import { type Emoji, loadEmojis } from "./emoji";
import { useOptions, useRequest } from "./widgets";

const SHOWN = 6;

interface Offer {
  /** Replaces what was typed, with its "@" or ":". */
  text: string;
  row: ComponentChildren;
  person?: Named;
}

/** Occupants, and members who are absent. Without a real address, the reference names the occupant. */
export function mentionable({ room }: Conversation): Named[] {
  if (!room) return [];
  if (!room.info?.features.has("muc_nonanonymous"))
    // a moderator sees addresses that the others must not
    return [...room.occupants.values()]
      .filter(({ nick }) => nick !== room.nick)
      .map(({ nick }) => ({ jid: `${room.jid}/${nick}`, name: nick }));
  const present = [...room.occupants.values()].map(
    (one) => [one.jid ?? `${room.jid}/${one.nick}`, authorName(one)] as const,
  );
  const absent = [...room.members]
    .filter(([jid, affiliation]) => affiliation !== "outcast" && jid.includes("@"))
    .map(([jid]) => [jid, nameOf(jid)] as const);
  return [...new Map([...present, ...absent])]
    .filter(([jid]) => jid !== me)
    .map(([jid, name]) => ({ jid, name }));
}

function personOffers(conversation: Conversation, typed: string): Offer[] {
  const found = mentionable(conversation)
    .filter(({ name }) => matches(name, typed))
    .slice(0, SHOWN);
  return found.map(({ jid, name }) => {
    const known = jid.includes("/") ? undefined : jid;
    const hasNamesake = found.some((one) => one.name === name && one.jid !== jid);
    const details =
      known && [person(known).department, hasNamesake && known].filter(Boolean).join(" · ");
    return {
      text: `@${name} `,
      person: { jid, name },
      row: (
        <>
          <Avatar jid={known} name={name} size="small" />
          {name}
          <small>{details}</small>
        </>
      ),
    };
  });
}

function groupOffers(room: Room, typed: string): Offer[] {
  if (!room.hasFreeMentions && room.self?.role !== "moderator") return [];
  return [
    ["all", t("Everybody in the room")],
    ["here", t("Those who are in the room now")],
    ...room.teams.map((team) => [team, t("Team")]),
  ]
    .filter(([name]) => room.isLocal && matches(name!, typed))
    .slice(0, SHOWN)
    .map(([name, hint]) => ({
      text: `@${name} `,
      row: (
        <>
          <span class="avatar small square tint-0">
            <Users />
          </span>
          @{name}
          <small>{hint}</small>
        </>
      ),
    }));
}

function emojiOffers(emojis: Emoji[], typed: string): Offer[] {
  const letters = (text: string) => text.replace(/[^a-z]/g, "");
  return emojis
    .filter(([, name]) => matches(name, typed) || letters(name).startsWith(letters(typed)))
    .sort((a, b) => a[1].length - b[1].length)
    .slice(0, SHOWN)
    .map(([emoji, name]) => ({
      text: emoji,
      row: (
        <>
          <span class="emoji">{emoji}</span>
          {name}
        </>
      ),
    }));
}

export function useCompletion(
  conversation: Conversation,
  field: HTMLTextAreaElement | null,
  insert: (text: string, back: number) => void,
) {
  const [dismissed, dismiss] = useState<string>();
  const { room, draft } = conversation;
  const text = field && field.value !== dismissed ? field.value : "";
  const name = room && typedMention(text, field?.selectionStart ?? 0);
  const emoji = typedEmoji(text, field?.selectionStart ?? 0);
  const { data: emojis = [] } = useRequest(String(!emoji), () =>
    emoji ? loadEmojis() : Promise.resolve([]),
  );
  const typed = emoji ?? name ?? "";
  const mentions =
    name === undefined
      ? []
      : [...personOffers(conversation, name), ...groupOffers(room!, name)];
  // Enter after a whole "@all" must not choose Allan.
  const offers = emoji
    ? emojiOffers(emojis, emoji)
    : mentions.sort((a, b) => Number(b.text === `@${name} `) - Number(a.text === `@${name} `));
  const { active, option, onKeyDown } = useOptions(typed, offers.length, (index) => {
    const offer = offers[index]!;
    insert(offer.text, typed.length + 1);
    const at = field!.selectionStart - offer.text.length;
    if (offer.person) (draft.edit ?? draft).mentioned.unshift({ ...offer.person, at });
  });
  useEffect(
    () => void (name !== undefined && quietly(loadMembers(room!))),
    [name === undefined],
  );
  const isOpen = offers.length > 0;
  return {
    attributes: isOpen
      ? { "aria-controls": "mentions", "aria-activedescendant": `mentions-${active}` }
      : {},
    /** Returns whether it has handled the key. */
    onKeyDown(event: KeyboardEvent): boolean {
      if (!isOpen || !["Escape", "Tab"].includes(event.key)) return onKeyDown(event);
      event.preventDefault();
      if (event.key === "Tab") option("", active).onClick();
      else dismiss(text);
      return true;
    },
    list: isOpen && (
      <div
        id="mentions"
        class="options"
        role="listbox"
        aria-label={emoji ? t("Emoji") : t("People")}
      >
        {offers.map((offer, index) => (
          <div key={offer.person?.jid ?? offer.text} class="row" {...option("mentions", index)}>
            {offer.row}
          </div>
        ))}
      </div>
    ),
  };
}
