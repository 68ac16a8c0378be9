// SPDX-License-Identifier: Apache-2.0
// The menu: groups of entries, each with one or more pages, which are its tabs. It has only what the role and the cluster can use.
import type { FunctionComponent } from "preact";
import { kinds, may, session, type Kind, type OperationId } from "../core/api";
import { t } from "../core/i18n";
import { pageOfNoun, pageTitles } from "../core/links";
import type { Live } from "../core/live";
import type { StreamId } from "../core/messages";
import { pluralOf } from "../ui/object";
import { Access } from "./access";
import { Announcements } from "./announcements";
import { Audit } from "./audit";
import { Backups } from "./backups";
import { Calendars } from "./calendar";
import { CapturePage } from "./capture";
import { Checks, Expiries, Logs } from "./checks";
import { Compliance } from "./compliance";
import { ContactGroups } from "./contact_groups";
import { Deleted } from "./deleted";
import { Deployment } from "./deployment";
import { Files } from "./files";
import { Guests } from "./guests";
import { Holds, Retention } from "./holds";
import { Ils } from "./ils";
import { Jobs } from "./jobs";
import { Ldap } from "./ldap";
import { Logins } from "./logins";
import { Nodes } from "./nodes";
import { Objects } from "./objects";
import { Overview } from "./overview";
import { Federation, Peers } from "./peers";
import { Applications } from "./pws";
import { Reviews, Rules } from "./reviews";
import { RoomPage, Rooms } from "./rooms";
import { SecondFactors } from "./second_factor";
import { Sessions } from "./sessions";
import { Settings } from "./settings";
import { SingleSignOn } from "./sso";
import { TeamPage, Teams } from "./teams";
import { UserPage } from "./user";
import { Users } from "./users";
import { Walls } from "./walls";

export interface Page {
  path: string;
  /** Empty: the page of one user, team or room, which has no tab. */
  title: string;
  View: FunctionComponent<{ live: Live; argument: string }>;
}

export interface Entry {
  title: string;
  pages: Page[];
}

type Group = [title: string, entries: Entry[]];

const OBJECT_VIEWS = new Map<Kind, Page["View"]>();

export function objectPage(kind: Kind): Page {
  const View: Page["View"] =
    OBJECT_VIEWS.get(kind) ?? (({ live }) => <Objects kind={kind} live={live} />);
  OBJECT_VIEWS.set(kind, View); // a new function would lose the page's state at each event
  return { path: `objects/${kind.noun}`, title: pluralOf(kind), View };
}

function entry(title: string, ...pages: Page[][]) {
  return { title, pages: pages.flat() };
}

function page(
  path: string,
  title: string,
  View: Page["View"],
  needs: OperationId | StreamId = "EventService_Watch",
): Page[] {
  return may(needs) ? [{ path, title, View }] : [];
}

/** A cluster without content rules has no reviews either. */
function reviewEntry(rules: Page[]): Entry {
  const pages = rules.flatMap((one) => [
    ...page("reviews", t("Reviews"), Reviews, "ReviewService_List"),
    ...page(one.path, one.title, Rules, "RuleTrialService_Try"),
  ]);
  return entry(t("Reviews"), pages);
}

function checkEntry(): Entry {
  return entry(
    t("Checks"),
    page("checks", t("Checks"), Checks),
    page("expiry", t("Expiry dates"), Expiries),
    page("logs", t("Logs"), Logs, "DiagService_ListLogs"),
    page("capture", t("Capture"), CapturePage, "CaptureService_Get"),
  );
}

function holdPages(): Page[] {
  return [
    ...page("holds", t("Legal holds"), Holds, "HoldService_List"),
    ...page("retention", t("Retention"), Retention),
  ];
}

function fullMenu(cluster: string): Group[] {
  const on = (wanted: string, ...pages: Page[][]) => (cluster === wanted ? pages.flat() : []);
  // The kinds that no other page shows. Settings gets those that no entry before it names.
  const unplaced = new Map(
    kinds
      .filter(
        ({ noun, clusters }) =>
          clusters.includes(cluster) && pageOfNoun(noun) === `objects/${noun}`,
      )
      .map((kind) => [kind.noun, objectPage(kind)]),
  );
  const objects = (...nouns: string[]) =>
    nouns.flatMap((noun) => {
      const found = unplaced.get(noun);
      unplaced.delete(noun);
      return found ? [found] : [];
    });
  return [
    [
      "",
      [
        entry(
          t("Overview"),
          page("overview", t("Overview"), Overview),
          page("deployment", t("Deployment"), Deployment),
        ),
      ],
    ],
    [
      t("People"),
      [
        entry(
          t("Users"),
          page("users", t("Users"), Users),
          page("user", "", UserPage),
          on("central", page("guests", t("Guests"), Guests, "GuestService_List")),
          page("logins", t("Logins"), Logins, "LoginService_List"),
          on("central", page("sessions", t("Sessions"), Sessions)),
          objects("domain", "template", "scim"),
          page("deleted", t("Recently removed"), Deleted),
        ),
        entry(
          t("Teams"),
          on(
            "central",
            page("teams", t("Teams"), Teams),
            page("team", "", TeamPage),
            page("contact-groups", t("Contact groups"), ContactGroups),
            page("walls", t("Walls"), Walls),
          ),
        ),
        entry(
          t("Rooms"),
          on("central", page("rooms", t("Rooms"), Rooms), page("room", "", RoomPage)),
          on("central", page("files", t("Files"), Files, "SharedFileService_List")),
        ),
        entry(
          t("Announcements"),
          on("central", page("announcements", t("Announcements"), Announcements)),
          objects("webhook"),
        ),
      ],
    ],
    [
      t("Cluster"),
      [
        entry(t("Nodes"), page("nodes", t("Nodes"), Nodes)),
        checkEntry(),
        entry(t("Jobs"), page("jobs", t("Jobs"), Jobs)),
        entry(t("Backups"), page("backups", t("Backups"), Backups)),
      ],
    ],
    [
      t("Connections"),
      [
        entry(
          t("LDAP"),
          page("ldap", t("Directories"), Ldap),
          objects("ldapauth", "ldapfilter", "ldapsystem"),
        ),
        entry(
          t("Telephony"),
          objects("telephony"),
          on("telephony", page("ils", t("ILS"), Ils)),
          objects(
            "profile",
            "ucservice",
            "centralprofile",
            "jabberconfig",
            "trunk",
            "gateway",
            "line",
            "acl",
            "tlspeer",
            "tlscontext",
          ),
        ),
        entry(t("Calendars"), on("central", page("calendars", t("Calendars"), Calendars))),
        entry(
          t("Peers"),
          on(
            "central",
            page("peers", t("Peer clusters"), Peers),
            page("federation", t("XMPP federation"), Federation),
          ),
        ),
        entry(
          t("Applications"),
          objects("appuser", "oauthclient"),
          on("central", page("pws", t("Presence Web Service"), Applications)),
          objects("push-app", "push"),
        ),
      ],
    ],
    [
      t("Administration"),
      [
        entry(
          t("Access"),
          page("access", t("Tokens and certificates"), Access, "ApiTokenService_List"),
          page("second-factor", t("Second factor"), SecondFactors),
          page("sso", t("Single sign-on"), SingleSignOn),
          objects("edge"),
        ),
        entry(
          t("Audit"),
          page("audit", t("Audit trail"), Audit, "AuditRecordService_List"),
          objects("syslog", "feed").filter(() => may("AuditRecordService_List")),
        ),
        entry(
          t("Message search"),
          on(
            "central",
            page("messages", t("Message search"), Compliance, "ComplianceService_Search"),
          ),
        ),
        reviewEntry(objects("rule")),
        entry(t("Holds and retention"), on("central", holdPages())),
        entry(t("Settings"), page("settings", t("Settings"), Settings), objects("proxy"), [
          ...unplaced.values(),
        ]),
      ],
    ],
  ];
}

/** The first page of each entry that a role works with. Roles that are not named look after the whole cluster. */
const ROLE_PAGES = new Map([
  ["helpdesk", ["overview", "users", "teams", "rooms", "announcements", "checks", "jobs"]],
  ["auditor", ["overview", "users", "teams", "rooms", "audit", "messages", "holds"]],
  [
    "compliance",
    [
      "overview",
      "users",
      "teams",
      "rooms",
      "audit",
      "messages",
      "reviews",
      "holds",
      "settings",
    ],
  ],
]);

/** The other entries are folded away, and links still lead to them. */
export function isForRole({ pages }: Entry): boolean {
  return ROLE_PAGES.get(session.role)?.includes(pages[0]?.path ?? "") ?? true;
}

export function menuOf(cluster: string): Group[] {
  const groups = fullMenu(cluster);
  pageTitles.clear();
  for (const { path, title } of groups.flatMap(([, entries]) =>
    entries.flatMap(({ pages }) => pages),
  ))
    pageTitles.set(path, title);
  return groups.map(([title, entries]) => [title, entries.filter(({ pages }) => pages.length)]);
}
