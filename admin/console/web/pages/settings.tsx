// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { call, session } from "../core/api";
import { foldText } from "../core/fold_text";
import { language, t } from "../core/i18n";
import { useQuery } from "../core/live";
import type { Setting } from "../core/messages";
import { formatAmount, parseAmount, unitFor, unitsOfRange } from "../core/units";
import { Action } from "../ui/action";
import { Table } from "../ui/table";
import { Check, Loaded, Search, Section, Select } from "../ui/widgets";
import TITLES from "./setting_titles.json"; // English and Korean

function titleOf(name: string): string {
  return (TITLES as Record<string, string[]>)[name]?.[language === "ko" ? 1 : 0] ?? "";
}

/** Each group has the settings whose names begin with these words. The last one has the rest. */
function groups(): [title: string, prefixes: string][] {
  return [
    [t("Users and contacts"), "directory search roster block registration"],
    [t("Login and passwords"), "auth password oauth soap uds"],
    [t("Messages and files"), "messages inbox upload calls"],
    [t("Archive and compliance"), "archive compliance deletion"],
    [t("Rooms"), "rooms"],
    [t("Guests"), "guests"],
    [t("Presence"), "presence pep pws"],
    [t("XMPP and web clients"), "xmpp component web webchat contact"],
    [t("SIP"), "sip"],
    [t("Peers and federation"), "peering federation"],
    [t("Cluster"), "cluster replication spool capacity backup dns"],
    [t("Administration"), ""],
  ];
}

function groupOf({ name }: Setting): string {
  const all = groups();
  return (all.find(([, prefixes]) => prefixes.split(" ").includes(name.replace(/\..*/, ""))) ??
    all.at(-1)!)[0];
}

/** "5m" is "5 minutes". Other values stay as they are. */
function inWords(value: string, range: string): string {
  const units = unitsOfRange(range);
  const amount = units ? parseAmount(value, units) : NaN;
  return units && !Number.isNaN(amount) ? formatAmount(amount, units, language) : value;
}

function mayChange({ isRetention }: Setting): boolean {
  return session.role !== "compliance" || !!isRetention;
}

export function EditSetting({
  setting,
  button = t("Edit"),
}: {
  setting: Setting;
  button?: string;
}) {
  if (!mayChange(setting)) return null;
  const { name, value, range, help, isSecret } = setting;
  const units = unitsOfRange(range);
  const amount = units ? parseAmount(value, units) : NaN;
  const common = { id: "SettingService_Set", name: button, subject: name, text: help } as const;
  if (units && !Number.isNaN(amount)) {
    const [least = "", most = ""] = range.split("..").map((limit) => inWords(limit, range));
    const submit = ({ value: edited = String(amount) }: { value?: string }) => {
      const { factor, suffix } = unitFor(Number(edited), units);
      return call("SettingService_Set", { name, value: `${Number(edited) / factor}${suffix}` });
    };
    return (
      <Action
        {...common}
        submit={submit}
        ask={{
          value: {
            description: t("From {0} to {1}", least, most),
            default: amount,
            "x-units": units,
            "x-required": true,
          },
        }}
      />
    );
  }
  const choices = /^[\w-]+(, [\w-]+)+$/.test(range) ? range.split(", ") : undefined;
  // A secret's value is a mask. An empty one would reset it, so the field is required.
  const field = isSecret
    ? { "x-secret": true, "x-required": true }
    : { default: value, "x-choices": choices };
  return (
    <Action
      {...common}
      values={{ name, value: isSecret ? undefined : value }}
      ask={{ value: { description: range, ...field } }}
    />
  );
}

function settingActions(setting: Setting) {
  const { name, standard, range, isSet } = setting;
  if (!mayChange(setting)) return null;
  return (
    <>
      <Action
        id="SettingService_Set"
        name={t("Reset")}
        subject={name}
        isHidden={!isSet}
        values={{ name, value: "" }}
        text={
          standard
            ? t("The value becomes {0} on all nodes at once.", inWords(standard, range))
            : t("The value is removed on all nodes at once.")
        }
      />
      <EditSetting setting={setting} />
    </>
  );
}

function Group({ title, settings }: { title: string; settings: Setting[] }) {
  const value = (s: Setting) =>
    s.isSet ? <strong>{inWords(s.value, s.range)}</strong> : inWords(s.value, s.range);
  return (
    <Section title={title}>
      <div class="settings">
        <Table
          rows={settings}
          rowKey={({ name }) => name}
          hasSearch
          pageRows={settings.length}
          empty=""
          actions={settingActions}
          columns={[
            [
              t("Name"),
              (s) => (
                <>
                  <strong>{titleOf(s.name)}</strong> <code class="muted">{s.name}</code>
                  <small lang="en">{s.help}</small>
                </>
              ),
            ],
            [t("Value"), value],
            [t("Default"), (s) => inWords(s.standard, s.range)],
          ]}
        />
      </div>
    </Section>
  );
}

export function Settings({ argument }: { argument: string }) {
  const [text, setText] = useState(argument);
  const [group, setGroup] = useState("");
  const [isSetOnly, setSetOnly] = useState(false);
  const query = useQuery("SettingService_List", {}, ["Setting"]);
  const titles = groups().map(([title]) => title);
  const matches = ({ name, help, isSet }: Setting) =>
    (isSet || !isSetOnly) &&
    foldText(`${name} ${titleOf(name)} ${help}`).includes(foldText(text));
  return (
    <>
      <Section title={t("Cluster settings")} command="setting list">
        <div class="filters">
          <Select
            name={t("Area")}
            choose={setGroup}
            choices={[
              ["", t("All areas")],
              ...titles.map((title): [string, string] => [title, title]),
            ]}
          />
          <Search name={t("Contains")} initial={argument} search={setText} />
          <Check name={t("Changed only")} set={setSetOnly} />
        </div>
      </Section>
      <Loaded query={query}>
        {({ settings }) => {
          const shown = titles
            .filter((title) => !group || title === group)
            .map((title) => ({
              title,
              settings: settings.filter((each) => matches(each) && groupOf(each) === title),
            }))
            .filter((each) => each.settings.length);
          return shown.length ? (
            shown.map((each) => <Group key={each.title} {...each} />)
          ) : (
            <p class="empty">{t("Nothing matches the search.")}</p>
          );
        }}
      </Loaded>
    </>
  );
}
