// SPDX-License-Identifier: Apache-2.0
// Choosing a status, and the saved ones.
import { Pencil, X } from "lucide-preact";
import { useRef } from "preact/hooks";
import { t } from "../i18n";
import { me } from "../state/client";
import { preferences, setPreferences, type Status } from "../state/preferences";
import { activityOf, describe, showName, stateOf } from "../state/presence";
import { sessionState } from "../state/status";
import { toast } from "../state/store";
import { Dot } from "./avatar";
import { Field, FormDialog, type MenuItems, show, type Values } from "./layers";
import { IconButton } from "./widgets";

const SHOWS = ["online", "away", "dnd"] as const;
const SAVED_MAX = 8;
const SETTLE_MS = 3000; // for the other tabs to follow

let timer = 0;

function choose(status: Status, savedStatuses = preferences.savedStatuses): void {
  setPreferences({ ...status, savedStatuses });
  clearTimeout(timer);
  timer = window.setTimeout(() => {
    const seen = stateOf(me)!;
    if (seen.show !== sessionState().show && !activityOf(seen))
      toast(t("Another of your devices sets your status: {0}", describe(seen)));
  }, SETTLE_MS);
}

function savedWithout({ show, status }: Status): Status[] {
  return preferences.savedStatuses.filter((one) => one.show !== show || one.status !== status);
}

function StatusDialog() {
  const initial = useRef(preferences).current;
  const { savedStatuses } = preferences;
  const submit = (value: Values) => {
    const next = { show: value("show") as Status["show"], status: value("status") };
    choose(next, next.status ? [next, ...savedWithout(next)].slice(0, SAVED_MAX) : undefined);
  };
  return (
    <FormDialog title={t("Status message")} verb={t("Save")} submit={submit}>
      <Field
        label={t("What your contacts see")}
        name="status"
        value={initial.status}
        maxLength={100}
        hint={t("The menu keeps your last {0} messages.", SAVED_MAX)}
      />
      <label class="field">
        {t("Status")}
        <select name="show">
          {SHOWS.map((one) => (
            <option value={one} {...{ defaultSelected: one === initial.show }}>
              {showName(one)}
            </option>
          ))}
        </select>
      </label>
      {savedStatuses.length > 0 && (
        <fieldset class="saved">
          <legend>{t("Saved statuses")}</legend>
          {savedStatuses.map((one) => (
            <div key={describe(one)} class="state-line">
              <Dot state={one} />
              <span>{describe(one)}</span>
              <IconButton
                icon={X}
                label={t("Remove {0}", one.status)}
                onClick={() => setPreferences({ savedStatuses: savedWithout(one) })}
              />
            </div>
          ))}
        </fieldset>
      )}
    </FormDialog>
  );
}

export function statusItems(): MenuItems {
  const itemOf = (status: Status) => ({
    label: describe(status),
    icon: () => <Dot state={status} />,
    action: () => choose(status),
  });
  return [
    ...SHOWS.map((one) => itemOf({ show: one, status: "" })),
    "-",
    ...preferences.savedStatuses.map(itemOf),
    { label: t("Status message"), icon: Pencil, action: () => show(() => <StatusDialog />) },
  ];
}
