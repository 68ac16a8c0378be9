// SPDX-License-Identifier: Apache-2.0
// Choosing a status, and the saved ones.
import { Pencil, X } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import { Refused } from "../connection/account";
import { t } from "../i18n";
import { me } from "../state/client";
import { guest } from "../state/guest";
import { preferences, setPreferences, type Status } from "../state/preferences";
import { activityOf, describe, showName, stateOf } from "../state/presence";
import { chosenStatus, sessionState } from "../state/status";
import { toast } from "../state/store";
import { Dot } from "./avatar";
import { Field, FormDialog, type MenuItems, show, type Values } from "./layers";
import { IconButton } from "./widgets";

const SHOWS = ["online", "away", "dnd"] as const;
const SAVED_MAX = 8;
const SETTLE_MS = 3000; // for the other tabs to follow

let timer = 0;

function choose(
  status: Status,
  statusUntil = 0,
  savedStatuses = preferences.savedStatuses,
): void {
  setPreferences({ ...status, statusUntil, savedStatuses });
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

/** choice: minutes, "today", or empty for no end. */
function endOf(choice: string): number {
  if (choice === "today") return new Date().setHours(24, 0, 0, 0);
  return choice ? Date.now() + Number(choice) * 60_000 : 0;
}

/** The value of a datetime-local input. */
function localTime(time: number): string {
  return new Date(time - new Date(time).getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(0, 16);
}

function StatusDialog() {
  const initial = useRef(chosenStatus()).current;
  const [end, setEnd] = useState(initial.until ? "custom" : "");
  const { savedStatuses } = preferences;
  const submit = (value: Values) => {
    const next = { show: value("show") as Status["show"], status: value("status") };
    const until = end === "custom" ? new Date(value("until")).getTime() : endOf(end);
    if (end && !(until > Date.now())) throw new Refused(t("Choose a time in the future."));
    choose(
      next,
      until,
      next.status ? [next, ...savedWithout(next)].slice(0, SAVED_MAX) : undefined,
    );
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
      <label class="field">
        {t("Ends")}
        <select name="end" value={end} onChange={(event) => setEnd(event.currentTarget.value)}>
          <option value="">{t("Never")}</option>
          <option value="30">{t("{0} minutes", 30)}</option>
          {[1, 2, 4].map((hours) => (
            <option value={hours * 60}>{t("{0} hours", hours)}</option>
          ))}
          <option value="today">{t("At the end of the day")}</option>
          <option value="custom">{t("At a chosen time")}</option>
        </select>
      </label>
      {end === "custom" && (
        <label class="field">
          {t("End time")}
          <input
            name="until"
            type="datetime-local"
            defaultValue={localTime(initial.until || endOf("60"))}
            required
          />
        </label>
      )}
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
    {
      label: t("Do Not Disturb for one hour"),
      icon: () => <Dot state={{ show: "dnd", status: "" }} />,
      action: () => choose({ show: "dnd", status: "" }, endOf("60")),
    },
    "-",
    ...preferences.savedStatuses.map(itemOf),
    !guest && {
      label: t("Status message"),
      icon: Pencil,
      action: () => show(() => <StatusDialog />),
    },
  ];
}
