// SPDX-License-Identifier: Apache-2.0
import { call } from "../core/api";
import { download } from "../core/download";
import { formatCount, formatTime, t } from "../core/i18n";
import { ON_ACTION, useQuery } from "../core/live";
import type { Capture, CaptureProblem } from "../core/messages";
import { Action } from "../ui/action";
import { Table } from "../ui/table";
import { Facts, Loaded, Refresh, Section, SilentNodes } from "../ui/widgets";

function outcome({ kind }: CaptureProblem) {
  if (kind === "OPTIONAL") return t("Optional file");
  return kind === "UNKNOWN" ? t("Unknown request") : t("Refused request");
}

function Summary(capture: Capture) {
  const { subject, isRunning, endsUs, notes, recordCount, steps, problems } = capture;
  return (
    <>
      <SilentNodes nodes={capture.silentNodes} />
      <Facts
        rows={[
          [t("User or address"), subject],
          [t("State"), isRunning ? t("Runs until {0}", formatTime(endsUs)) : t("Ended")],
          [t("Notes"), notes.join("; ")],
          [t("Records"), formatCount(recordCount)],
          [
            t("Steps of the login"),
            <ul key="steps">
              {steps.map((step) => (
                <li key={step}>{step}</li>
              ))}
            </ul>,
          ],
        ]}
      />
      <Table
        rows={problems}
        rowKey={({ protocol, request, result, fix }) => protocol + request + result + fix}
        columns={[
          [t("Kind"), outcome],
          [t("Request"), ({ protocol, request }) => `${protocol} ${request}`],
          [t("Result"), ({ result }) => result],
          [t("Count"), ({ count }) => formatCount(count)],
          [t("Fix"), ({ fix }) => fix],
        ]}
        empty={t("No request was refused or unknown.")}
      />
    </>
  );
}

async function save(): Promise<Capture> {
  const capture = await call("CaptureService_Get", { withFile: true });
  download("capture.jsonl", capture.file, "application/x-ndjson");
  return capture;
}

/** Each reading is audited, so it is not polled. */
export function CapturePage() {
  const query = useQuery("CaptureService_Get", {}, [ON_ACTION]);
  const exists = Number(query.data?.startedUs ?? 0) > 0;
  const isRunning = query.data?.isRunning === true;
  return (
    <Section
      title={t("Capture")}
      command="capture show"
      tools={
        <>
          <Refresh />
          <Action
            id="CaptureService_Start"
            name={t("Start")}
            verb={t("Start")}
            look="primary"
            isHidden={isRunning}
            ask={["user", "address", "seconds"]}
            text={t("Records one client's requests, without names, secrets or texts.")}
          />
          <Action id="CaptureService_Stop" name={t("Stop")} isHidden={!isRunning} />
          <Action
            id="CaptureService_Get"
            name={t("Download")}
            verb={t("Download")}
            isHidden={!exists}
            submit={save}
            text={t(
              "The file has no passwords, tokens or texts. Names and hosts are replaced.",
            )}
          />
          <Action
            id="CaptureService_Delete"
            name={t("Remove")}
            look="danger"
            isHidden={!exists}
          />
        </>
      }
    >
      <Loaded query={query}>
        {(capture) => (exists ? <Summary {...capture} /> : <p>{t("There is no capture.")}</p>)}
      </Loaded>
    </Section>
  );
}
