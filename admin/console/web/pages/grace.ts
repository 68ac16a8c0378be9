// SPDX-License-Identifier: Apache-2.0
import { t } from "../core/i18n";
import { useQuery } from "../core/live";

/** Undefined until it is known. */
export function useGraceDays(): number | undefined {
  return useQuery("DeletionService_List", { pageSize: 1 }, []).data?.graceDays;
}

/** For the dialog of a removal: how it can be undone, or that it is final. */
export function useUndoText(): string {
  const days = useGraceDays();
  if (days === undefined) return "";
  return days
    ? t(
        "An admin can undo this under Users, Recently removed. Grace period in days: {0}.",
        days,
      )
    : t("This deletion is final.");
}
