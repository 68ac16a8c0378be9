// SPDX-License-Identifier: Apache-2.0
// The web client: logs in, then starts Converse with the plugin.
import { language, t, translateConverse } from "./i18n";
import { logIn } from "./login";
import { keepFresh } from "./oauth";
import { initialize } from "./plugin";
import { isOutside, site } from "./site";
import "./style.css";

document.documentElement.lang = language;
document.title = t("Chat");
const stream = await logIn();
keepFresh(stream.account);

// Converse would show the presence that it has cached, whether or not it still holds.
for (const key of Object.keys(sessionStorage)) if (/converse\.(presences|identities)-/.test(key)) sessionStorage.removeItem(key);

const fileHosts = isOutside ? [location.hostname] : site.nodes.map(({ host }) => host);
translateConverse();
converse.plugins.add("presenced", {
  initialize() {
    initialize(this._converse, stream);
  },
});
await converse.initialize({
  whitelisted_plugins: ["presenced"],
  blacklisted_plugins: ["converse-bosh", "converse-omemo", "converse-smacks"],
  assets_path: "/chat",
  i18n: language,
  locales: ["en", "ko"],
  loglevel: "error",

  // The stream authenticates and watches the connection, but Converse insists on these.
  auto_login: true,
  jid: stream.jid,
  password: "unused",
  websocket_url: `wss://${stream.socket.server}/xmpp-websocket`,
  discover_connection_methods: false,
  reuse_scram_keys: false,
  ping_interval: 0,
  clear_cache_on_logout: true,

  // Nothing comes from other sites.
  allowed_audio_domains: fileHosts,
  allowed_image_domains: fileHosts,
  allowed_video_domains: fileHosts,
  autocomplete_providers_url: null,
  embed_3rd_party_media_players: false,
  muc_search_service: `conference.${site.domain}`,
  muc_show_ogp_unfurls: false,
  play_sounds: false,

  allow_adhoc_commands: false,
  allow_registration: false,
  auto_list_rooms: true,
  auto_register_muc_nickname: false,
  muc_domain: `conference.${site.domain}`,
  muc_nickname_from_jid: true,
  notification_icon: "icon.svg",
  show_client_info: false,
  show_self_in_roster: false,
  visible_toolbar_buttons: { emoji: true, fileupload: true, location: false, spoiler: false },
  sticky_controlbox: true,
  synchronize_availability: false, // it would take a call for the user's own Do Not Disturb
});
