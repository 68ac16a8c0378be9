// SPDX-License-Identifier: Apache-2.0
// The timeline's lines for changes of a room's members.
import { Users } from "lucide-preact";
import { locale, t } from "../i18n";
import { clockTime } from "../model/format";
import type { MemberChanges } from "../model/item";
import { authorName } from "../state/conversation";
import { hasProfile } from "../state/people";
import { nameWithAddress } from "../state/room_admin";

function describe({ type, team, ...user }: MemberChanges["list"][number]): string {
  if (team)
    return type === "added"
      ? t("The team {0} was added.", team)
      : t("The team {0} was removed.", team);
  const name = hasProfile(user.jid) ? nameWithAddress(user.jid) : authorName(user);
  const texts: Record<string, string | undefined> = {
    added: t("{0} was added.", name),
    removed: t("{0} was removed.", name),
    left: t("{0} left the room.", name),
    kicked: t("{0} was kicked out.", name),
    banned: t("{0} was banned.", name),
    unbanned: t("{0} is no longer banned.", name),
    owner: t("{0} is now an owner.", name),
    admin: t("{0} is now an admin.", name),
    member: t("{0} is now an ordinary member.", name),
    moderator: t("{0} is now a moderator.", name),
    participant: t("{0} is no longer a moderator.", name),
    silenced: t("{0} may no longer write.", name),
    voiced: t("{0} may write now.", name),
  };
  return texts[type] ?? "";
}

export function ChangesRow({ changes, time }: { changes: MemberChanges; time: number }) {
  const { by, list, more } = changes;
  const actor = list.at(-1)?.type === "left" ? "" : authorName(by);
  return (
    <p class="event changes">
      <Users />
      <span>
        {list.map((one) => (
          <span class="change">{describe(one)} </span>
        ))}
        {more > 0 && <span>{t("Further changes: {0}", more)} </span>}
        <small>{[actor, clockTime(time, locale())].filter(Boolean).join(" · ")}</small>
      </span>
    </p>
  );
}
