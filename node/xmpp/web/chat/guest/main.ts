// SPDX-License-Identifier: Apache-2.0
// The script guests.js: the page of a guest's link, and the dialogs of guests, owners and sponsors.
declare const BUILD: string;

export const build = BUILD;
export { changePassword, openLink, showAccess } from "./access";
export { showLink } from "./link";
export { showGuests, showInvite } from "./sponsor";
