// SPDX-License-Identifier: Apache-2.0
// The web client: logs in, then shows the state of the folder `state` after each change.
import { render } from "preact";
import { deleteOldDatabases } from "./connection/account";
import { t } from "./i18n";
import { startPush } from "./state/push";
import { preloadScripts } from "./state/scripts";
import { startSession } from "./state/session";
import { onChange } from "./state/store";
import { watchUpgrades } from "./state/upgrade";
import { App } from "./ui/app";
import { updateBadge } from "./ui/installed";
import { watchLinks } from "./ui/links";
import { logIn } from "./ui/login";
import "./style/base.css";
import "./style/sidebar.css";
import "./style/conversation.css";
import "./style/dialogs.css";
import "./style/call.css";

export * from "./shared";

document.title = t("Chat");
deleteOldDatabases().catch(() => {});
const page = document.body.appendChild(
  Object.assign(document.createElement("div"), { id: "page" }),
);
watchLinks();
// Not awaited: the login may load guests.js, which can run only after this module has ended.
void logIn(page).then((stream) => {
  startSession(stream);
  startPush();
  watchUpgrades();
  onChange(preloadScripts);
  onChange(updateBadge);
  onChange(() => render(<App />, page));
  render(<App />, page);
});
