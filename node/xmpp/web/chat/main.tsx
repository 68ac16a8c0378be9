// SPDX-License-Identifier: Apache-2.0
// The web client: logs in, then shows the state of the folder `state` after each change.
import { render } from "preact";
import { deleteOldDatabases } from "./connection/account";
import { t } from "./i18n";
import { startSession } from "./state/session";
import { onChange } from "./state/store";
import { App } from "./ui/app";
import { logIn } from "./ui/login";
import "./style/base.css";
import "./style/sidebar.css";
import "./style/conversation.css";
import "./style/dialogs.css";

document.title = t("Chat");
deleteOldDatabases().catch(() => {});
const page = document.body.appendChild(
  Object.assign(document.createElement("div"), { id: "page" }),
);
startSession(await logIn(page));
onChange(() => render(<App />, page));
render(<App />, page);
