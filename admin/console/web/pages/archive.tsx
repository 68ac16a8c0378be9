// SPDX-License-Identifier: Apache-2.0
// Actions on the archives of users, teams and rooms.
import { call, Problem } from "../core/api";
import { formatCount, t } from "../core/i18n";
import type {
  KeepArchiveRequestInput,
  PreviewRetentionRequestInput,
  RetentionSize,
} from "../core/messages";
import { Action } from "../ui/action";
import { useUndoText } from "./grace";

export function policyText(policy: string): string {
  const texts = new Map([
    ["standard", t("As the cluster's settings say")],
    ["off", t("Not archived")],
    ["forever", t("Kept forever")],
    ["hold", t("Legal hold")],
  ]);
  return texts.get(policy || "standard") ?? t("Kept for {0} days", parseInt(policy));
}

/** The counts in words; empty if there is nothing. */
export function sizeText(size: RetentionSize): string {
  const part = (name: string, count: number | string) =>
    Number(count) > 0 ? [`${name}: ${formatCount(Number(count))}`] : [];
  return [
    ...part(t("Archived messages"), size.messages),
    ...part(t("Entries of the compliance record"), size.records),
    ...part(t("Uploaded files"), size.files),
    ...(size.isLowerBound ? [t("possibly more, because the count ran out of time")] : []),
  ].join(", ");
}

/** What a change of retention would remove; empty if nothing. */
export async function previewRetention(request: PreviewRetentionRequestInput): Promise<string> {
  const size = await call("RetentionService_Preview", request);
  const text = sizeText(size);
  if (!text) return "";
  return size.graceDays
    ? t(
        "This removes data ({0}). The former value brings it back for {1} days.",
        text,
        size.graceDays,
      )
    : t("This deletes data within an hour ({0}). The deletion is final.", text);
}

/** values: the users or teams of ArchiveService.Keep. */
export function ArchivePolicy({
  subject,
  values,
  isRoom,
}: {
  subject: string;
  values: KeepArchiveRequestInput;
  isRoom?: boolean;
}) {
  const policies = isRoom
    ? ["standard", "days", "forever", "hold"]
    : ["standard", "off", "days", "forever", "hold"];
  const choices = {
    "x-choices": policies,
    "x-labels": policies.map((p) =>
      p === "days" ? t("Kept for a number of days") : policyText(p),
    ),
  };
  interface Form {
    policy: string;
    days?: number;
  }
  const request = ({ policy, days }: Form) => {
    if (policy === "days" && !days) throw new Problem(400, t("Enter the number of days."));
    return { ...values, policy: policy === "days" ? String(days) : policy };
  };
  return (
    <Action
      id="ArchiveService_Keep"
      name={t("Set retention")}
      subject={subject}
      submit={(form: Form) => call("ArchiveService_Keep", request(form))}
      preview={async (form) => (form.policy === "hold" ? "" : previewRetention(request(form)))}
      ask={{
        policy: { ...choices, "x-required": true },
        ...(!isRoom && { days: { type: "integer" } }),
      }}
      text={t(
        "Nothing is deleted under a legal hold. When it ends, or the retention gets shorter, older messages are deleted.",
      )}
    />
  );
}

export function PurgeArchive({ address }: { address: string }) {
  const undo = useUndoText();
  return (
    <Action
      id="ArchiveService_Purge"
      name={t("Purge archive")}
      subject={address}
      look="danger"
      values={{ user: address }}
      confirm={address}
      text={`${t("All messages of this archive are deleted. Other archives keep their copies.")} ${undo}`}
    />
  );
}
