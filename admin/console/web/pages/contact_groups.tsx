// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { t } from "../core/i18n";
import { ON_ACTION, POLL } from "../core/live";
import type { ContactGroup } from "../core/messages";
import { Action } from "../ui/action";
import { ListTable } from "../ui/table";
import { Search, Section } from "../ui/widgets";

function keyOf({ name, directory }: ContactGroup) {
  return `${directory}/${name}`;
}

function presenceOf({ hasPresence }: ContactGroup) {
  return hasPresence ? t("Always") : t("On request");
}

export function ContactGroups() {
  const [search, setSearch] = useState("");
  return (
    <Section
      title={t("Contact groups")}
      command="contact-group list"
      tools={
        <>
          <Search name={t("Name")} search={setSearch} />
          <Action
            id="ContactGroupService_AddTeam"
            name={t("Add a team")}
            text={t(
              "The team's users see each other in a contact group that follows the team.",
            )}
            ask={{
              team: { "x-required": true },
              isOpen: { type: "boolean", title: t("Open to all users") },
            }}
          />
        </>
      }
    >
      <ListTable
        id="ContactGroupService_List"
        values={{ search }}
        list="groups"
        topics={[POLL]}
        hasSearch
        rowKey={keyOf}
        columns={[
          "name",
          "directory",
          "members",
          [t("Shared"), ({ isShared }) => (isShared ? t("Yes") : t("No"))],
          [t("Added by users"), ({ addedBy }) => String(addedBy)],
          [t("Presence"), presenceOf],
        ]}
        empty={
          search
            ? t("Nothing matches the search.")
            : t(
                "Add a team, or sync an LDAP directory with shared contact groups or enterprise groups.",
              )
        }
        actions={({ name, directory }) => (
          <Action
            id="ContactGroupService_Remove"
            name={t("Remove")}
            subject={name}
            look="danger"
            values={{ name, directory }}
            text={t(
              "The group leaves all contact lists. A sync creates it again if the directory still has it.",
            )}
          />
        )}
      />
    </Section>
  );
}

export function UserContactGroups({ user }: { user: string }) {
  const add = (
    <Action
      id="ContactGroupService_Assign"
      name={t("Add a group")}
      subject={user}
      values={{ user }}
      ask={{ name: { "x-required": true }, directory: {} }}
    />
  );
  return (
    <Section title={t("Contact groups")} command="contact-group list --user USER" tools={add}>
      <ListTable
        id="ContactGroupService_List"
        values={{ user }}
        list="groups"
        topics={[ON_ACTION]}
        pageRows={10}
        rowKey={keyOf}
        columns={["name", "directory", "members", [t("Presence"), presenceOf]]}
        empty={t("None")}
        actions={({ name, directory }) => (
          <Action
            id="ContactGroupService_Assign"
            name={t("Remove")}
            subject={name}
            look="danger"
            values={{ name, directory, user, isRemoved: true }}
          />
        )}
      />
    </Section>
  );
}
