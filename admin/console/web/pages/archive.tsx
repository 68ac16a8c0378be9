// SPDX-License-Identifier: Apache-2.0
// Actions on the archives of users, teams and rooms.
import { call, Problem } from "../core/api";
import { t } from "../core/i18n";
import type { KeepArchiveRequestInput } from "../core/messages";
import { Action } from "../ui/action";

export function policyText(policy: string): string {
  const texts = new Map([
    ["standard", t("As the cluster's settings say")],
    ["off", t("Not archived")],
    ["forever", t("Kept forever")],
    ["hold", t("Legal hold")],
  ]);
  return texts.get(policy || "standard") ?? t("Kept for {0} days", parseInt(policy));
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
  const submit = ({ policy, days }: { policy: string; days?: number }) => {
    if (policy === "days" && !days) throw new Problem(400, t("Enter the number of days."));
    return call("ArchiveService_Keep", {
      ...values,
      policy: policy === "days" ? String(days) : policy,
    });
  };
  return (
    <Action
      id="ArchiveService_Keep"
      name={t("Set retention")}
      subject={subject}
      submit={submit}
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
  return (
    <Action
      id="ArchiveService_Purge"
      name={t("Purge archive")}
      subject={address}
      look="danger"
      values={{ user: address }}
      confirm={address}
      text={t(
        "All messages of this archive are deleted, and cannot be brought back. Other archives keep their copies.",
      )}
    />
  );
}
