// SPDX-License-Identifier: Apache-2.0
// Sends a CSV file in the layouts of docs/operate/bulk-administration.md as a bulk job.
import Papa from "papaparse";
import { call, kindOf, Problem } from "./api";
import { t } from "./i18n";
import type { BulkRow, BulkRowInput, BulkRowsRequestInput, Job } from "./messages";

const FILE_MAX = 64 << 20;
const PART_CELLS = 500;
const CONTACT_COLUMNS = [
  "user_id",
  "user_domain",
  "contact_id",
  "contact_domain",
  "nickname",
  "group_name",
  "state",
];
/** Cisco's file of non-presence contacts. */
const VCARD_COLUMNS = ["user_id", "contact_id", "group_name", "", "", "info"];
/** Headers of the user layout that are not the name of their field. */
const USER_HEADERS = new Map(
  Object.entries({
    user_id: "name",
    manager_user_id: "manager",
    mail_id: "mail",
    im_address: "address",
    enable_user_for_unified_cm_im_and_presence: "im_enabled",
    uc_service_profile: "service_profile",
    assigned_presence_server: "presence_server",
    digest_credentials: "sip_password",
    include_meeting_information_in_presence: "calendar_presence",
    manager: "manager",
    mobile: "mobile_number",
    home_phone: "home_number",
    pager: "pager_number",
  }),
);

export type UploadId =
  `BulkService_${"InsertUsers" | "UpdateListedUsers" | "DeleteUsers" | "ImportContacts"}`;

type Row = BulkRowInput & Pick<BulkRow, "cells">;

export function snakeCase(field: string): string {
  return field.replace(/[A-Z]/g, (c) => `_${c.toLowerCase()}`);
}

async function readRows(file: File): Promise<Row[]> {
  if (file.size > FILE_MAX) throw new Problem(400, t("The file is larger than 64 MiB."));
  const bytes = new Uint8Array(await file.arrayBuffer());
  let text: string;
  try {
    text = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : "utf-8", { fatal: true }).decode(
      bytes,
    );
  } catch {
    throw new Problem(
      400,
      t("The file is not UTF-8 or UTF-16."),
      "presencectl bulk insert FILE --encoding NAME",
    );
  }
  // Cisco writes a vCard without quotes, although it has commas and line breaks.
  text = text.replace(
    /,(BEGIN:VCARD(?:(?!BEGIN:VCARD)[^])*?END:VCARD)(?=\r?$)/gm,
    (_, vcard: string) => `,"${vcard.replaceAll('"', '""')}"`,
  );
  const rows: Row[] = [];
  let line = 1,
    start = 0;
  Papa.parse<string[]>(text, {
    delimiter: /[,;\t|]/.exec(text.split("\n", 1)[0] ?? "")?.[0] ?? ",",
    step: ({ data, errors, meta }) => {
      if (data.some((cell) => cell.trim()))
        rows.push({ line, cells: data, error: errors[0]?.message });
      line += text.slice(start, meta.cursor).split(/\r\n?|\n/).length - 1;
      start = meta.cursor;
    },
  });
  return rows;
}

/** The field of each column; "" for one that is ignored. */
function fieldsOf(header: string[], isContacts: boolean, isRemoval: boolean): string[] {
  const writable = Object.entries(kindOf("user").fields).filter(
    ([, schema]) => !schema.readOnly,
  );
  const userColumns = isRemoval
    ? ["name"]
    : [...writable.map(([field]) => snakeCase(field)), "status"];
  const known = isContacts ? [...CONTACT_COLUMNS, "info"] : userColumns;
  return header.map((cell) => {
    const name = cell
      .trim()
      .toLowerCase()
      .replace(/[^a-z]+/g, "_");
    const field = isContacts ? name.replace(/_jid$/, "_id") : (USER_HEADERS.get(name) ?? name);
    return known.includes(field) ? field : "";
  });
}

export async function uploadCsv(
  id: UploadId,
  file: File,
  progress: (sent: number, total: number) => void,
  options: BulkRowsRequestInput = {},
): Promise<Job> {
  const isContacts = id === "BulkService_ImportContacts";
  const rows = await readRows(file);
  if (!rows.length) throw new Problem(400, t("The file is empty."));
  const isRemoval = id === "BulkService_DeleteUsers";
  const header = rows[0]?.cells ?? [];
  let fields = fieldsOf(header, isContacts, isRemoval);
  const hasHeader = fields.includes(isContacts ? "user_id" : "name");
  if (hasHeader) rows.shift();
  else if (isContacts)
    fields = header[5]?.startsWith("BEGIN:VCARD") ? VCARD_COLUMNS : CONTACT_COLUMNS;
  else if (isRemoval) fields = ["name"];
  else throw new Problem(400, t("The first line has no column USER ID."));
  const columns = fields.filter(Boolean);
  const clean = (field: string, cell = "") =>
    field.endsWith("password") ? cell : cell.trim().replace(/^'(?=[=+\-@])/, "");
  // An empty cell would clear the field.
  const isShort = (cells: string[]) =>
    id === "BulkService_UpdateListedUsers" &&
    !options.keepEmpty &&
    fields.slice(cells.length).some(Boolean);
  const faultOf = (cells: string[]) =>
    cells.slice(fields.length).some(Boolean)
      ? "more cells than columns"
      : isShort(cells)
        ? "fewer cells than columns"
        : undefined;
  const convert = ({ line, cells, error }: Row): Row => ({
    line,
    cells: fields.flatMap((field, i) => (field ? [clean(field, cells[i])] : [])),
    error: error ?? faultOf(cells),
  });
  const first: BulkRowsRequestInput = {
    subject: file.name,
    ...options,
    ignoredColumns: hasHeader
      ? header.filter((cell, i) => cell && !fields[i]).slice(0, 512)
      : [],
  };
  return sendRows(id, columns, rows.map(convert), first, progress);
}

/** Starts a bulk job in as many parts as the rows need. `first` has the job's options. */
export async function sendRows(
  id: UploadId,
  columns: string[],
  rows: Row[],
  first: BulkRowsRequestInput,
  progress: (sent: number, total: number) => void,
): Promise<Job> {
  const size = Math.floor(PART_CELLS / columns.length);
  let job: Job | undefined;
  for (let at = 0; !job || at < rows.length; at += size) {
    progress(at, rows.length);
    const part: BulkRowsRequestInput = {
      columns,
      rows: rows.slice(at, at + size),
      more: at + size < rows.length,
    };
    job = await call(id, { ...part, ...(job ? { job: job.name } : first) });
  }
  return job;
}
