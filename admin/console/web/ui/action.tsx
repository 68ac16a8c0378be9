// SPDX-License-Identifier: Apache-2.0
// Buttons that change something: each opens a form, or a confirmation if it has no fields.
import { createContext, type ComponentChildren } from "preact";
import { useContext, useState } from "preact/hooks";
import { call, may, requestFields, type Kind, type Problem, type Schema, type Values } from "../core/api";
import { capitalize, t, translate } from "../core/i18n";
import { announce } from "../core/live";
import type { StoredObject } from "../core/types";
import { Field, toRequest } from "./field";
import { Dialog, ProblemNotice } from "./widgets";

interface ActionProps {
  /** The operation; the button is hidden from roles that may not call it. */
  id: string;
  name: string;
  /** What it applies to, for the dialog's title. */
  subject?: string;
  text?: string;
  look?: "primary" | "danger";
  /** Sent without being asked for. */
  values?: Values;
  /** Fields of the request by name, or their schemas. */
  ask?: string[] | Record<string, Schema>;
  initial?: Values;
  /** Replaces the call. It gets only the fields that the user has edited. */
  submit?: (edited: Values) => Promise<unknown>;
  /** Shows the response. Without it, only a `notice` in the response is shown. */
  result?: (response: Values) => ComponentChildren;
}

function ActionDialog({ action, close }: { action: ActionProps; close: () => void }) {
  const { id, name, subject, text, look, values, ask = [], initial = {}, submit, result } = action;
  const [edited, setEdited] = useState<Values>({});
  const [state, setState] = useState<{ isBusy?: boolean; problem?: Problem; shown?: ComponentChildren }>({});
  const fields = Array.isArray(ask) ? Object.fromEntries(ask.map((key) => [key, requestFields(id)[key] ?? {}])) : ask;
  const send = async (event: Event) => {
    event.preventDefault();
    setState({ isBusy: true });
    const request = Object.fromEntries(Object.entries(edited).map(([key, value]) => [key, toRequest(fields[key] ?? {}, value)]));
    try {
      const response = (await (submit ? submit(request) : call(id, { ...values, ...request }))) as Values;
      const shown = result ? result(response) : (response.notice as string | undefined);
      if (shown) setState({ shown });
      else close();
      announce();
    } catch (problem) {
      setState({ problem: problem as Problem });
    }
  };
  return (
    <Dialog title={subject ? `${name}: ${subject}` : name} close={close}>
      {state.shown ? (
        <>
          <div role="status" class="notice">{state.shown}</div>
          <footer class="tools"><button onClick={close}>{t("Close")}</button></footer>
        </>
      ) : (
        <form onSubmit={(event) => void send(event)}>
          {text && <p>{text}</p>}
          {Object.entries(fields).map(([key, schema]) => (
            <Field name={key} schema={schema} value={key in edited ? edited[key] : (initial[key] ?? schema.default)}
                   set={(value) => setEdited((old) => ({ ...old, [key]: value }))} />
          ))}
          <footer>
            <ProblemNotice problem={state.problem} />
            <div class="tools">
              <button type="button" onClick={close}>{t("Cancel")}</button>
              <button type="submit" class={look ?? "primary"} disabled={state.isBusy}>
                {Object.keys(fields).length ? t("Save") : t("Confirm")}
              </button>
            </div>
          </footer>
        </form>
      )}
    </Dialog>
  );
}

const OpenAction = createContext<(action: ActionProps) => void>(() => undefined);

/**
 * Owns the dialog of the actions inside it, so that the dialog stays when its button's row disappears. It keeps the props
 * of the click: later ones would carry the version of somebody else's change, and hide the conflict.
 */
export function ActionHost({ children }: { children: ComponentChildren }) {
  const [action, setAction] = useState<ActionProps>();
  return (
    <OpenAction.Provider value={setAction}>
      {children}
      {action && <ActionDialog action={action} close={() => setAction((open) => (open === action ? undefined : open))} />}
    </OpenAction.Provider>
  );
}

export function Action(props: ActionProps & { isHidden?: boolean }) {
  const open = useContext(OpenAction);
  if (props.isHidden || !may(props.id)) return null;
  return <button class={props.look === "primary" ? "primary" : ""} onClick={() => open(props)}>{props.name}</button>;
}

export function titleOf(kind: Kind): string {
  return translate(capitalize(kind.title));
}

/** The fields of a kind that a form shows. A stored secret need not be entered again. */
export function writableFields(kind: Kind, isNew: boolean): Record<string, Schema> {
  const shown = Object.entries(kind.fields).filter(([key, schema]) =>
    !schema.readOnly && key !== "version" && schema.format !== "byte" &&
    (isNew || !schema["x-create-only"]) && !(kind.singleton && key === "name"));
  return Object.fromEntries(shown.map(([key, schema]) => [key, {
    ...schema, "x-required": key === "name" || (schema["x-required"] && (isNew || !schema.writeOnly)),
  }]));
}

export function CreateObject({ kind, values, look }: { kind: Kind; values?: Values; look?: "primary" }) {
  return <Action id={`${kind.service}_Create`} name={t("Add")} subject={titleOf(kind)} look={look}
                 ask={writableFields(kind, true)} values={values} initial={values} />;
}

export function EditObject({ kind, object }: { kind: Kind; object: StoredObject }) {
  const id = `${kind.service}_Update`;
  return <Action id={id} name={t("Edit")} subject={kind.singleton ? titleOf(kind) : object.name}
                 ask={writableFields(kind, false)} initial={object}
                 submit={(edited) => call(id, { name: object.name }, { ...edited, version: object.version })} />;
}
