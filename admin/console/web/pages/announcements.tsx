// SPDX-License-Identifier: Apache-2.0
// Announcements to everybody, and messages to a user, team or room.
import type { Schema } from "../core/api";
import { formatTime, t } from "../core/i18n";
import { POLL, useQuery } from "../core/live";
import type { Announcement, AnnounceRequest, SendMessageResponse } from "../core/messages";
import { Action, type Ask } from "../ui/action";
import { Facts, Loaded, Section } from "../ui/widgets";

function textField(): Schema {
  return { title: t("Text"), "x-multiline": true, "x-required": true };
}

function showSent({ sent, refused }: SendMessageResponse) {
  return (
    <>
      <p>{t("Recipients: {0}", Number(sent))}</p>
      {refused.map(({ user, reason }) => (
        <small>
          {user}: {reason}
        </small>
      ))}
    </>
  );
}

export function SendMessage({
  to,
}: {
  to: { user: string } | { team: string } | { room: string };
}) {
  return (
    <Action
      id="MessageService_Send"
      name={t("Send a message")}
      subject={Object.values(to)[0]}
      values={to}
      ask={{ text: textField() }}
      verb={t("Send")}
      result={showSent}
      text={t("The sender is the server, not you. Nobody can reply.")}
    />
  );
}

function Stored({
  kind,
  title,
  purpose,
  all,
}: {
  kind: Announcement["kind"];
  title: string;
  purpose: string;
  all: Announcement[];
}) {
  const stored = all.find((each) => each.kind === kind);
  const quiet: Ask<AnnounceRequest> =
    kind === "DAY"
      ? { isQuiet: { type: "boolean", title: t("Not to users who are online") } }
      : {};
  const tools = (
    <>
      <Action
        id="AnnouncementService_Send"
        name={stored ? t("Edit") : t("Write")}
        subject={title}
        text={purpose}
        initial={stored}
        values={{ kind, subject: stored?.subject, text: stored?.text }}
        ask={{ subject: { title: t("Heading") }, text: textField(), ...quiet }}
      />
      <Action
        id="AnnouncementService_Send"
        name={t("Remove")}
        subject={title}
        look="danger"
        isHidden={!stored}
        values={{ kind, text: "" }}
        text={t("Users who have not got it yet will not get it.")}
      />
    </>
  );
  return (
    <Section title={title} tools={tools}>
      {stored ? (
        <Facts
          rows={[
            [t("Heading"), stored.subject],
            [t("Text"), stored.text],
            [t("Since"), formatTime(stored.sinceUs)],
          ]}
        />
      ) : (
        <p class="empty">
          {t("There is none.")} {purpose}
        </p>
      )}
    </Section>
  );
}

export function Announcements() {
  const query = useQuery("AnnouncementService_List", {}, [POLL]);
  const purpose = t(
    "Every user who is online gets it at once. It is not stored for the others.",
  );
  return (
    <>
      <Section
        title={t("To all online users")}
        command="announce"
        tools={
          <Action
            id="AnnouncementService_Send"
            name={t("Announce")}
            look="primary"
            verb={t("Send")}
            values={{ kind: "NOW" }}
            text={purpose}
            ask={{ subject: { title: t("Heading") }, text: textField() }}
            result={() => t("The announcement was sent.")}
          />
        }
      >
        <p class="empty">
          {purpose} {t("To write to one user, team or room, open its page.")}
        </p>
      </Section>
      <Loaded query={query}>
        {({ announcements }) => (
          <>
            <Stored
              kind="DAY"
              title={t("Message of the day")}
              all={announcements}
              purpose={t("Every user gets it once: now, or at the next login.")}
            />
            <Stored
              kind="WELCOME"
              title={t("Welcome message")}
              all={announcements}
              purpose={t("A user gets it at the first login.")}
            />
          </>
        )}
      </Loaded>
    </>
  );
}
