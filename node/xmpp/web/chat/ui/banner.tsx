// SPDX-License-Identifier: Apache-2.0
// What the page cannot reach.
import { CloudOff } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../i18n";
import { stream } from "../state/client";
import { list } from "../state/inbox";

const GRACE_MS = 700; // a failover is usually faster

/** A page cannot tell a server that is down from a certificate that the browser distrusts. Opening it shows which. */
export function Unreachable({ servers }: { servers: string[] }) {
  return (
    <>
      {t("These servers cannot be reached:")}{" "}
      {servers.map((server, index) => (
        <>
          {index > 0 && ", "}
          <a href={`https://${server}/chat/licenses.txt`} target="_blank" rel="noreferrer">
            {server}
          </a>
        </>
      ))}
    </>
  );
}

export function Banner() {
  const { isConnected, unreachable } = stream;
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setShown(!isConnected), isConnected ? 0 : GRACE_MS);
    return () => clearTimeout(timer);
  }, [isConnected]);
  return (
    <div id="reconnecting" role="status">
      {isConnected && list.isDegraded && (
        <p class="degraded">
          <CloudOff />
          <span>
            <strong>{t("Some servers are down.")}</strong>{" "}
            {t(
              "Chats work, but their recent history may be incomplete, and messages to rooms wait. The page catches up by itself.",
            )}
          </span>
        </p>
      )}
      {isShown && !isConnected && (
        <p>
          <CloudOff />
          <span>
            <strong>{t("Reconnecting…")}</strong> {t("What you write is sent afterwards.")}{" "}
            {unreachable.length > 0 && <Unreachable servers={unreachable} />}
          </span>
          <button class="link" onClick={() => stream.retry()}>
            {t("Try now")}
          </button>
        </p>
      )}
    </div>
  );
}
