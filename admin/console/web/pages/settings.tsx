// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { t } from "../core/i18n";
import { useQuery } from "../core/live";
import type { Setting } from "../core/messages";
import { Action } from "../ui/action";
import { Table } from "../ui/table";
import { Check, Loaded, Search, Section } from "../ui/widgets";

export function EditSetting({ setting: { name, currentName, value, range, help, isSecret } }: { setting: Setting }) {
  const choices = /^[\w-]+(, [\w-]+)+$/.test(range) ? range.split(", ") : undefined;
  // A secret's value is a mask. An empty one would reset it, so the field is required.
  const field = isSecret ? { "x-secret": true, "x-required": true } : { default: value, "x-choices": choices };
  return <Action id="SettingService_Set" name={t("Edit")} subject={currentName} text={help} values={{ name, value: isSecret ? undefined : value }}
                 ask={{ value: { description: range, ...field } }} />;
}

function settingActions(setting: Setting) {
  const { name, currentName, standard, isSet } = setting;
  return (
    <>
      <Action id="SettingService_Set" name={t("Reset")} subject={currentName} isHidden={!isSet} values={{ name, value: "" }}
              text={standard ? t("The value becomes {0} on all nodes at once.", standard) : t("The value is removed on all nodes at once.")} />
      <EditSetting setting={setting} />
    </>
  );
}

export function Settings({ argument }: { argument: string }) {
  const [text, setText] = useState(argument);
  const [isSetOnly, setSetOnly] = useState(false);
  const query = useQuery("SettingService_List", {}, ["Setting"]);
  const matches = ({ name, currentName, help, isSet }: Setting) =>
    (isSet || !isSetOnly) && `${name} ${currentName} ${help}`.toLowerCase().includes(text.toLowerCase());
  return (
    <Section title={t("Cluster settings")} command="setting list">
      <div class="filters"><Search name={t("Contains")} initial={argument} search={setText} /><Check name={t("Changed only")} set={setSetOnly} /></div>
      <Loaded query={query}>
        {({ settings }) => (
          <Table rows={settings.filter(matches)} rowKey={(setting) => setting.name} hasSearch pageRows={settings.length} empty={t("Nothing matches the search.")} actions={settingActions}
            columns={[[t("Name"), (s) => <>{s.currentName}<small lang="en">{s.help}</small></>],
                      [t("Value"), (s) => (s.isSet ? <strong>{s.value}</strong> : s.value)], [t("Default"), (s) => s.standard]]} />
        )}
      </Loaded>
    </Section>
  );
}
