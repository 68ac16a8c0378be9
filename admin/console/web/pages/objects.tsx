// SPDX-License-Identifier: Apache-2.0
// The page of any kind of configuration object, built from its schema.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Kind } from "../core/api";
import { formatValue, label, t } from "../core/i18n";
import { useQuery } from "../core/live";
import type { StoredObject } from "../core/types";
import { Action, CreateObject, EditObject, titleOf } from "../ui/action";
import { PagedTable } from "../ui/table";
import { Dialog, Loaded, Search, Section } from "../ui/widgets";

function Details({ object }: { object: StoredObject }) {
  const rows = Object.entries(object).filter(([field]) => field !== "notice");
  return <dl>{rows.map(([field, value]) => <><dt>{label(field)}</dt><dd>{formatValue(field, value)}</dd></>)}</dl>;
}

export function Singleton({ kind }: { kind: Kind }) {
  const query = useQuery<StoredObject>(`${kind.service}_Get`, {}, [kind.type]);
  return (
    <Section title={titleOf(kind)} command={`${kind.noun} show`} tools={query.data && <EditObject kind={kind} object={query.data} />}>
      <Loaded query={query}>{(object) => <Details object={object} />}</Loaded>
    </Section>
  );
}

export function Collection({ kind, extraActions }: { kind: Kind; extraActions?: (object: StoredObject) => ComponentChildren }) {
  const [prefix, setPrefix] = useState("");
  const [shown, setShown] = useState<StoredObject>();
  const columns = Object.keys(kind.fields).filter((field) => field !== "name" && kind.fields[field]?.["x-column"]);
  const tools = (
    <>
      <Search name={t("Name begins with")} search={setPrefix} />
      <CreateObject kind={kind} look="primary" />
    </>
  );
  return (
    <Section title={titleOf(kind)} command={`${kind.noun} list`} tools={tools}>
      <PagedTable<StoredObject> id={`${kind.service}_List`} values={{ prefix, pageSize: 50 }} list="objects"
        topics={[kind.type]} rowKey={(object) => object.uuid || object.name}
        columns={[[t("Name"), (object) => <button class="link" onClick={() => setShown(object)}>{object.name}</button>], ...columns]}
        actions={(object) => (
          <>
            <Action id={`${kind.service}_Sync`} name={t("Sync")} subject={object.name} values={{ name: object.name }} />
            {extraActions?.(object)}
            <EditObject kind={kind} object={object} />
            <Action id={`${kind.service}_Delete`} name={t("Delete")} subject={object.name} values={{ name: object.name }}
                    look="danger" text={t("This cannot be undone.")} />
          </>
        )} />
      {shown && (
        <Dialog title={shown.name} close={() => setShown(undefined)}>
          <Details object={shown} />
          <footer class="tools"><button onClick={() => setShown(undefined)}>{t("Close")}</button></footer>
        </Dialog>
      )}
    </Section>
  );
}

export function Objects({ kind }: { kind: Kind }) {
  return kind.singleton ? <Singleton kind={kind} /> : <Collection kind={kind} />;
}
