// SPDX-License-Identifier: Apache-2.0
// Calls the admin API by operation ID. Routes, roles and forms all come from /openapi.json.

export type Values = Record<string, unknown>;

export interface Schema {
  $ref?: string;
  type?: string;
  format?: string;
  description?: string;
  enum?: string[];
  items?: Schema;
  properties?: Record<string, Schema>;
  default?: unknown;
  readOnly?: boolean;
  writeOnly?: boolean;
  "x-kind"?: { noun: string; title: string; path: string; singleton: boolean; clusters: string[]; test: boolean };
  "x-required"?: boolean;
  "x-secret"?: boolean;
  "x-create-only"?: boolean;
  "x-column"?: boolean;
  "x-multiline"?: boolean;
  "x-choices"?: string[];
  "x-refers"?: string;
  "x-section"?: string;
  "x-order"?: number;
  // The rest is set by pages, not by the server.
  /** Replaces the label that is derived from the field's name. */
  title?: string;
  placeholder?: string;
  minimum?: number;
  /** The texts of x-choices. */
  "x-labels"?: string[];
}

interface Operation {
  operationId: string;
  tags: string[];
  parameters?: { name: string }[];
  requestBody?: { content: Record<string, { schema: Schema }> };
  "x-role"?: string;
  "x-reads-messages"?: boolean;
}

interface OpenApi {
  paths: Record<string, Record<string, Operation>>;
  components: { schemas: Record<string, Schema> };
}

/** A kind of configuration object. */
export interface Kind extends NonNullable<Schema["x-kind"]> {
  type: string;
  service: string;
  fields: Record<string, Schema>;
}

export interface Identity {
  user: string;
  role: string;
}

/** A problem document (RFC 9457). Status 0: the node did not answer. */
export class Problem extends Error {
  constructor(readonly status: number, detail: string, readonly hint = "") {
    super(detail);
  }
}

const PAGE_SIZE_MAX = 1000;

export const ROLES = ["viewer", "auditor", "helpdesk", "operator", "admin"];
export const kinds: Kind[] = [];
export const session = { user: "", role: "", expired: () => {} };

const operations = new Map<string, Operation & { verb: string; path: string }>();
let schemas: Record<string, Schema> = {};

export async function request(path: string, init?: RequestInit): Promise<Response> {
  const response = await fetch(path, init).catch(() => {
    throw new Problem(0, "The node does not answer.");
  });
  if (response.ok) return response;
  const problem = (await response.json().catch(() => ({}))) as { detail?: string; hint?: string };
  if (response.status === 401) session.expired();
  throw new Problem(response.status, problem.detail ?? `HTTP ${response.status}`, problem.hint);
}

export async function loadApi(): Promise<void> {
  const api = (await (await request("/openapi.json")).json()) as OpenApi;
  schemas = api.components.schemas;
  for (const [path, verbs] of Object.entries(api.paths))
    for (const [verb, operation] of Object.entries(verbs))
      operations.set(operation.operationId, { ...operation, path, verb: verb.toUpperCase() });
  for (const [type, { "x-kind": kind, properties }] of Object.entries(schemas)) {
    const service = kind && api.paths[kind.path]?.get?.tags[0];
    const fields = Object.entries(properties ?? {}).sort(([, a], [, b]) => (a["x-order"] ?? -1) - (b["x-order"] ?? -1));
    if (service) kinds.push({ ...kind, type, service, fields: Object.fromEntries(fields) });
  }
}

export function resolve(schema: Schema): Schema {
  return schema.$ref ? { ...schemas[schema.$ref.replace(/.*\//, "")], ...schema } : schema;
}

export function kindOf(noun: string): Kind {
  const kind = kinds.find((k) => k.noun === noun);
  if (!kind) throw new Error(`no kind ${noun}`);
  return kind;
}

export function requestFields(id: string): Record<string, Schema> {
  return resolve(operations.get(id)?.requestBody?.content["application/json"]?.schema ?? {}).properties ?? {};
}

/** Whether the operation exists and the user's role allows it. The server checks again. */
export function may(id: string): boolean {
  const operation = operations.get(id);
  const needed = operation?.["x-role"] === "sender" ? "helpdesk" : operation?.["x-role"];
  if (operation?.["x-reads-messages"] && session.role === "helpdesk") return false;
  return !!operation && ROLES.indexOf(session.role) >= ROLES.indexOf(needed ?? "");
}

/** Values that the path does not take become the query or, without `body`, the body. */
export async function call<T>(id: string, values: Values = {}, body?: Values): Promise<T> {
  const operation = operations.get(id);
  if (!operation) throw new Problem(501, `${id}: not served by this node`);
  const rest = new Map(Object.entries(values).filter(([, value]) => value !== undefined));
  let path = operation.path.replace(/\{(\w+)\}/g, (_, key: string) => {
    const value = String(rest.get(key));
    rest.delete(key);
    return encodeURIComponent(value);
  });
  const init: RequestInit = { method: operation.verb };
  if (operation.requestBody) {
    init.headers = { "content-type": "application/json" };
    init.body = JSON.stringify(body ?? Object.fromEntries(rest));
  } else if (rest.size) {
    path += `?${[...rest].map(([key, value]) => `${key}=${encodeURIComponent(String(value))}`).join("&")}`;
  }
  return (await (await request(path, init)).json()) as T;
}

interface List<T> {
  rows: T[];
  /** There are more rows. `total` counts them all, or is 0 if the server does not say. */
  isCut: boolean;
  total: number;
  /** The last response. */
  last: Values;
}

/** Reads pages of a list until it has `max` rows. */
export async function callUpTo<T>(id: string, list: string, values: Values, max: number): Promise<List<T>> {
  const hasPageSize = operations.get(id)?.parameters?.some(({ name }) => name === "pageSize");
  const rows: T[] = [];
  let last: Values = {};
  do {
    last = await call<Values>(id, { pageSize: hasPageSize ? PAGE_SIZE_MAX : undefined, ...values, pageToken: last.nextPageToken });
    rows.push(...(last[list] as T[]));
  } while (last.nextPageToken && rows.length < max);
  const total = Number(last.total ?? 0);
  return { rows, isCut: !!last.nextPageToken || last.hasMore === true || total > rows.length, total, last };
}

/** Reads every page of a list. */
export async function callAll<T>(id: string, list: string, values: Values = {}): Promise<T[]> {
  return (await callUpTo<T>(id, list, values, Infinity)).rows;
}
