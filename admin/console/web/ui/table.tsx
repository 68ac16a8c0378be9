// SPDX-License-Identifier: Apache-2.0
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Values } from "../core/api";
import { formatValue, label, t } from "../core/i18n";
import { useQuery } from "../core/live";
import { Badge, Loaded } from "./widgets";

/** A field's name, or a heading and how to render its cell. */
export type Column<T> = (keyof T & string) | [string, (row: T) => ComponentChildren];

interface TableProps<T> {
  columns: Column<T>[];
  actions?: (row: T) => ComponentChildren;
  /** Keeps a row's open dialog with that row when the list changes. */
  rowKey?: (row: T) => string;
}

function cell<T>(row: T, column: Column<T>): ComponentChildren {
  if (typeof column !== "string") return column[1](row);
  const text = formatValue(column, row[column]);
  if (["state", "status", "health", "code", "kind"].includes(column)) return <Badge state={text} />;
  return column.endsWith("Us") ? <time>{text}</time> : text;
}

export function Table<T>({ rows, columns, actions, rowKey }: TableProps<T> & { rows: T[] }) {
  if (!rows.length) return <p class="muted">{t("Nothing to show.")}</p>;
  return (
    <div class="scroll" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => <th scope="col">{typeof column === "string" ? label(column) : column[0]}</th>)}
            {actions && <th scope="col" class="actions">{t("Actions")}</th>}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, i) => (
            <tr key={rowKey?.(row) ?? i}>
              {columns.map((column) => <td>{cell(row, column)}</td>)}
              {actions && <td class="actions">{actions(row)}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface PagedProps<T> extends TableProps<T> {
  id: string;
  values?: Values;
  /** The field of the response that has the rows. */
  list: string;
  topics: string[];
}

/** A table of a list operation, a page at a time. Other values start at the first page. */
export function PagedTable<T>({ id, values = {}, list, topics, ...table }: PagedProps<T>) {
  const filter = JSON.stringify(values);
  const [position, setPosition] = useState({ filter, tokens: [] as string[] });
  const tokens = position.filter === filter ? position.tokens : [];
  const query = useQuery<Values>(id, { ...values, pageToken: tokens.at(-1) }, topics);
  const next = query.data?.nextPageToken as string | undefined;
  const go = (to: string[]) => () => setPosition({ filter, tokens: to });
  return (
    <>
      <Loaded query={query}>{(page) => <Table rows={page[list] as T[]} {...table} />}</Loaded>
      {query.data?.hasMore === true && <p class="muted">{t("There are more than the node lists; narrow the search.")}</p>}
      {(next || tokens.length > 0) && (
        <div class="tools pager">
          <button disabled={!tokens.length} onClick={go(tokens.slice(0, -1))}>{t("Previous")}</button>
          <button disabled={!next || next === tokens.at(-1)} onClick={go([...tokens, next ?? ""])}>{t("Next")}</button>
        </div>
      )}
    </>
  );
}
