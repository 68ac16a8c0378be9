// SPDX-License-Identifier: Apache-2.0
// What the folder `guest` uses of the page. Its script imports these from chat.js (web_bundle.py), so it
// must import no other module that has state.
export { render } from "preact";
export { useState } from "preact/hooks";
export { Fragment, jsx, jsxs } from "preact/jsx-runtime";
export { Refused } from "./connection/account";
export { translateReason } from "./connection/refusals";
export { site } from "./connection/site";
export { attribute, child, children, form, NS, stx } from "./connection/xml";
export { locale, t } from "./i18n";
export { domain, explain, hasCondition, iq, me, StanzaError } from "./state/client";
export { guest, loadAccess } from "./state/guest";
export { refresh } from "./state/inbox";
export { openRoom } from "./state/membership";
export { nameOf } from "./state/people";
export { remove } from "./state/room_admin";
export { Brand } from "./ui/installed";
export { confirm, Dialog, Field, FormDialog, show, useClose } from "./ui/layers";
export { copyText } from "./ui/links";
export { connectWithPassword, LoginFoot, StayChoice } from "./ui/login";
export { Loading, Problem, useRequest } from "./ui/widgets";
