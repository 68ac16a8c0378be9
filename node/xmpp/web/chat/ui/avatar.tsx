// SPDX-License-Identifier: Apache-2.0
// Photos, initials and states.
import { Hash, Megaphone, Users } from "lucide-preact";
import { useEffect } from "preact/hooks";
import { colorIndex, initials, withoutMark } from "../model/format";
import { resourceOf } from "../model/jid";
import type { Conversation } from "../state/conversation";
import { isColleague, isServer, nameOf, photoOf } from "../state/people";
import { activityOf, describe, type State, stateOf, watch } from "../state/presence";

const COLORS = 8;

type Size = "small" | "medium" | "large" | "huge";

/** Its shape differs with the state, not only its colour. */
export function Dot({ state }: { state: State }) {
  return <span class={`dot is-${activityOf(state) ? "busy" : state.show}`} />;
}

interface AvatarProps {
  jid?: string;
  /** For somebody whose address is unknown. */
  name?: string;
  size?: Size;
  state?: State;
}

/** It is decoration: the name and the state are also given as text. */
export function Avatar({ jid, name = nameOf(jid ?? ""), size = "medium", state }: AvatarProps) {
  const photo = jid && photoOf(jid);
  if (isServer(jid ?? name))
    return (
      <span class={`avatar ${size} square tint-0`} aria-hidden>
        <Megaphone />
      </span>
    );
  return (
    <span
      class={`avatar ${size} color-${colorIndex(jid ?? name, COLORS)}`}
      data-initials={photo ? "" : initials(withoutMark(name))}
      aria-hidden
    >
      {photo && <img src={photo} alt="" />}
      {state && <Dot state={state} />}
    </span>
  );
}

export function RoomAvatar({
  jid,
  hash = "",
  isGroupChat = false,
  size = "medium",
}: {
  jid: string;
  hash?: string;
  isGroupChat?: boolean;
  size?: Size;
}) {
  const photo = photoOf(jid, hash);
  return (
    <span class={`avatar ${size} square tint-${colorIndex(jid, COLORS)}`} aria-hidden>
      {photo ? <img src={photo} alt="" /> : isGroupChat ? <Users /> : <Hash />}
    </span>
  );
}

export function ConversationAvatar({
  conversation: { jid, kind, room, isGroupChat },
  size,
}: {
  conversation: Conversation;
  size?: Size;
}) {
  if (room)
    return (
      <RoomAvatar jid={jid} hash={room.info?.photo} isGroupChat={isGroupChat} size={size} />
    );
  return kind === "private" ? (
    <Avatar name={resourceOf(jid)} size={size} />
  ) : (
    <Avatar jid={jid} size={size} state={stateOf(jid)} />
  );
}

/** The state of anybody, also of a colleague who is not a contact. */
export function useWatchedState(jid: string | undefined): State | undefined {
  useEffect(() => (jid ? watch(jid) : undefined), [jid, jid && isColleague(jid)]);
  return jid ? stateOf(jid) : undefined;
}

export function StateText({ state }: { state?: State }) {
  return state ? <span class="state">{describe(state)}</span> : null;
}
