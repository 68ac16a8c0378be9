// SPDX-License-Identifier: Apache-2.0
// The user's settings. Each change applies at once.
import { useRef } from "preact/hooks";
import { Refused } from "../connection/account";
import { language, languageName, languages, t } from "../i18n";
import { playSound } from "../state/alerts";
import { me, report, stream } from "../state/client";
import { guest } from "../state/guest";
import { askIdlePermission, idlePermission } from "../state/idle";
import { isFixed, nameOf, person, savePhoto, saveProfile } from "../state/people";
import {
  isSavingLate,
  type Preferences,
  preferences,
  setPreferences,
} from "../state/preferences";
import { blocked, setBlocked } from "../state/roster";
import { changeOwnPassword } from "../state/session";
import { changedNow } from "../state/store";
import { Avatar } from "./avatar";
import { DevicePasswordSettings } from "./device_passwords";
import { BrowserSettings } from "./installed";
import { Dialog, Field, FormDialog, show, type Values } from "./layers";
import { QuietHoursSettings } from "./quiet_hours";
import { Problem } from "./widgets";

function PasswordDialog() {
  const submit = (data: FormData) => {
    const [current = "", next = "", repeated] = data.getAll("password") as string[];
    if (next !== repeated) throw new Refused(t("The new passwords differ."));
    return changeOwnPassword(current, next);
  };
  const field = (label: string, autocomplete: string) => (
    <label class="field">
      {label}
      <input type="password" name="password" autocomplete={autocomplete} required />
    </label>
  );
  return (
    <FormDialog
      title={t("Change password")}
      verb={t("Change password")}
      submit={(_, data) => submit(data)}
    >
      {!guest && <p>{t("A new password also ends all your device passwords.")}</p>}
      {field(t("Current password"), "current-password")}
      {field(t("New password"), "new-password")}
      {field(t("Repeat the new password"), "new-password")}
    </FormDialog>
  );
}

const PROFILE = ["name", "title", "email"] as const;
const PROFILE_MAX = 85; // characters that always fit the server's 256 bytes

function ProfileDialog() {
  const former = useRef(person(me)).current;
  const labels = { name: t("Name"), title: t("Job title"), email: t("Email") };
  const submit = (value: Values) =>
    saveProfile(
      Object.fromEntries(
        PROFILE.filter((one) => value(one) !== former[one]).map((one) => [one, value(one)]),
      ),
    );
  return (
    <FormDialog title={t("Edit the profile")} verb={t("Save")} submit={submit}>
      {PROFILE.map((one) => (
        <Field
          label={labels[one]}
          name={one}
          value={former[one]}
          maxLength={PROFILE_MAX}
          readOnly={isFixed(one)}
          hint={isFixed(one) ? t("Your organization's directory sets this.") : undefined}
        />
      ))}
    </FormDialog>
  );
}

function Account() {
  const chooser = useRef<HTMLInputElement>(null);
  const { home, canChangePassword } = stream.account;
  const hasPassword = guest ?? (home && canChangePassword);
  const choose = (file?: File) =>
    file &&
    report(
      createImageBitmap(file)
        .catch(() => Promise.reject(new Refused(t("That file is not a picture."))))
        .then(savePhoto),
    );
  return (
    <section class="account">
      <Avatar jid={me} size="huge" />
      <div>
        <h3>{nameOf(me)}</h3>
        <small>{me}</small>
        <input
          ref={chooser}
          type="file"
          accept="image/*"
          hidden
          onChange={({ currentTarget: input }) => {
            choose(input.files?.[0]);
            input.value = "";
          }}
        />
        <p class="answers">
          {!guest && (
            <button class="button small" data-first onClick={() => chooser.current!.click()}>
              {t("Change photo")}
            </button>
          )}
          {!guest && !PROFILE.every(isFixed) && (
            <button class="button small" onClick={() => show(() => <ProfileDialog />)}>
              {t("Edit the profile")}
            </button>
          )}
          {hasPassword && (
            <button class="button small" onClick={() => show(() => <PasswordDialog />)}>
              {t("Change password")}
            </button>
          )}
        </p>
        {!hasPassword && (
          <small>
            {t("Your password is managed by your organization and cannot be changed here.")}
          </small>
        )}
      </div>
    </section>
  );
}

function Choice<T extends string>({
  label,
  value,
  options,
  choose,
}: {
  label: string;
  value: T;
  options: [T, string][];
  choose: (value: T) => void;
}) {
  return (
    <label class="setting">
      {label}
      <select value={value} onChange={(event) => choose(event.currentTarget.value as T)}>
        {options.map(([one, text]) => (
          <option value={one}>{text}</option>
        ))}
      </select>
    </label>
  );
}

function Notifications() {
  const permission = window.Notification?.permission;
  const { hasSound, roomAlerts, keywords } = preferences;
  const setKeywords = (text: string) =>
    setPreferences({
      keywords: text
        .split(/[,，、]/)
        .map((word) => word.trim())
        .filter(Boolean),
    });
  return (
    <section>
      <h3 class="caption">{t("Notifications")}</h3>
      <div class="setting">
        {t("Notifications on this device")}
        {permission === "default" ? (
          <button
            class="button small"
            onClick={() => void Notification.requestPermission().then(changedNow)}
          >
            {t("Turn on")}
          </button>
        ) : (
          <small>{permission === "granted" ? t("On") : t("Blocked by the browser")}</small>
        )}
      </div>
      <label class="setting">
        {t("Play a sound")}
        <input
          type="checkbox"
          role="switch"
          checked={hasSound}
          onChange={() => {
            if (!hasSound) playSound();
            setPreferences({ hasSound: !hasSound });
          }}
        />
      </label>
      <Choice<Preferences["roomAlerts"]>
        label={t("In rooms, notify me of")}
        value={roomAlerts}
        choose={(next) => setPreferences({ roomAlerts: next })}
        options={[
          ["mentions", t("Mentions and keywords")],
          ["all", t("All messages")],
        ]}
      />
      <label class="field">
        {t("Keywords")}
        <input
          id="keywords"
          defaultValue={keywords.join(", ")}
          maxLength={1000}
          autocomplete="off"
          onChange={(event) => setKeywords(event.currentTarget.value)}
        />
        <small>{t("Separate them with commas.")}</small>
      </label>
    </section>
  );
}

function AutomaticAway() {
  return (
    <section>
      <h3 class="caption">{t("Status")}</h3>
      <Choice
        label={t("Away when I am idle for")}
        value={String(preferences.awayMinutes)}
        choose={(next) => setPreferences({ awayMinutes: Number(next) })}
        options={[5, 15, 30, 60, 0].map((one) => [
          String(one),
          one ? t("{0} minutes", one) : t("Never"),
        ])}
      />
      <div class="setting">
        <small>
          {idlePermission === "granted"
            ? t("Input in any program counts, and a locked screen is Away at once.")
            : t(
                "Only input in this chat counts, unless the browser reports the whole computer's.",
              )}
        </small>
        {idlePermission === "prompt" && (
          <button class="button small" onClick={askIdlePermission}>
            {t("Allow")}
          </button>
        )}
      </div>
    </section>
  );
}

function Settings() {
  return (
    <Dialog title={t("Settings")}>
      <Problem text={isSavingLate ? t("Not saved yet") : ""} />
      <div class="dialog-body settings">
        <Account />
        <Notifications />
        <QuietHoursSettings />
        <AutomaticAway />
        <BrowserSettings />
        {!guest && <DevicePasswordSettings />}
        <section>
          <h3 class="caption">{t("Appearance")}</h3>
          <Choice<Preferences["theme"]>
            label={t("Theme")}
            value={preferences.theme}
            choose={(theme) => setPreferences({ theme })}
            options={[
              ["system", t("As the system")],
              ["light", t("Light")],
              ["dark", t("Dark")],
            ]}
          />
          <Choice
            label={t("Language")}
            value={language}
            choose={(next) => setPreferences({ language: next })}
            options={languages.map((one) => [one, languageName(one)])}
          />
        </section>
        {blocked.size > 0 && (
          <section>
            <h3 class="caption">{t("Blocked")}</h3>
            {[...blocked].map((jid) => (
              <div key={jid} class="setting">
                {nameOf(jid)}
                <button class="button small" onClick={() => report(setBlocked(jid, false))}>
                  {t("Unblock")}
                </button>
              </div>
            ))}
          </section>
        )}
        <section>
          <small>
            {t(
              "Ctrl+K searches. Alt+↑ and Alt+↓ change the conversation. ↑ edits your last message.",
            )}{" "}
            {!guest && t("Alt+Shift+A answers a call.")}{" "}
            <a href="licenses.txt" target="_blank">
              {t("Licences")}
            </a>
          </small>
        </section>
      </div>
    </Dialog>
  );
}

export function showSettings(): void {
  show(() => <Settings />);
}
