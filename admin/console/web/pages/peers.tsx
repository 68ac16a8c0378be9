// SPDX-License-Identifier: Apache-2.0
import { t } from "../core/i18n";
import { href } from "../core/links";
import { POLL } from "../core/live";
import { Action } from "../ui/action";
import { ListTable } from "../ui/table";
import { Section } from "../ui/widgets";
import { Mesh } from "./mesh";
import { showToken } from "./nodes";

export function Federation() {
  return (
    <Section
      title={t("XMPP federation")}
      command="federation list"
      tools={<a href={href("settings", "federation.")}>{t("Settings")}</a>}
    >
      <ListTable
        id="FederationService_List"
        list="streams"
        topics={[POLL]}
        rowKey={(stream) => `${stream.remoteDomain} ${stream.localDomain}`}
        columns={["remoteDomain", "localDomain", "state", "authentication", "waiting", "error"]}
        empty={t(
          "No stream is open. With federation turned on in the settings, one opens when a user writes to another domain.",
        )}
      />
    </Section>
  );
}

function Moves() {
  return (
    <Section title={t("Pending moves")} command="peer moves">
      <ListTable
        id="PeerService_ListMoves"
        list="moves"
        topics={[POLL]}
        rowKey={(move) => move.user}
        columns={["user", "peer", "state", "itemCount", "waitsFor"]}
        empty={t("No user is being moved.")}
        actions={({ user, state }) =>
          state === "lost" ? (
            <Action
              id="PeerService_CancelMove"
              name={t("Recover the user")}
              subject={user}
              values={{ user }}
              text={t("The account is created here again, without its password and archive.")}
            />
          ) : (
            <Action
              id="PeerService_CancelMove"
              name={t("Cancel the move")}
              subject={user}
              values={{ user }}
              text={t("The user stays in the former cluster, and the copy is discarded.")}
            />
          )
        }
      />
    </Section>
  );
}

export function Peers() {
  const tools = (
    <>
      <Action
        id="PeerService_CreateToken"
        name={t("Create peering token")}
        verb={t("Confirm")}
        result={showToken}
        ask={{
          name: {
            "x-required": true,
            description: t("The name that the other cluster gets here."),
          },
        }}
      />
      <Action
        id="PeerService_Add"
        name={t("Add")}
        subject={t("Peer clusters")}
        look="primary"
        ask={["address", "token", "name"]}
      />
    </>
  );
  return (
    <Section title={t("Peer clusters")} command="peer list" tools={tools}>
      <ListTable
        id="PeerService_List"
        list="peers"
        topics={[POLL]}
        rowKey={(peer) => peer.name}
        columns={["name", "state", "error", "domains", "userCount", "queueDepth", "heardUs"]}
        empty={t(
          "There is none. Create a peering token in one central cluster, and choose Add in the other.",
        )}
        actions={({ name }) => (
          <>
            <Action
              id="PeerService_Sync"
              name={t("Sync")}
              subject={name}
              values={{ name }}
              text={t("Both clusters compare all that they share, and correct what differs.")}
            />
            <Action
              id="PeerService_Remove"
              name={t("Remove")}
              subject={name}
              values={{ name }}
              look="danger"
              confirm={name}
              text={t(
                "Its users and rooms can no longer be reached, and queued messages return to their senders. Remove this cluster there too.",
              )}
            />
          </>
        )}
      />
      <Mesh />
      <Moves />
    </Section>
  );
}
