// SPDX-License-Identifier: Apache-2.0
// The steps of docs/deploy/centralized-deployment.md. Their state is read from the cluster.
import type { ComponentChildren } from "preact";
import { kindOf, type StoredObject } from "../core/api";
import { t } from "../core/i18n";
import { href, pageOfNoun } from "../core/links";
import { POLL, useQuery, type Live } from "../core/live";
import type {
  AppUser,
  Domain,
  FeatureGroupTemplate,
  LdapDirectory,
  ServiceProfile,
  TelephonyCluster,
} from "../core/messages";
import { Action } from "../ui/action";
import { CreateObject, EditObject } from "../ui/object";
import { ListTable } from "../ui/table";
import { Badge, ProblemNotice, Section } from "../ui/widgets";
import { Syncs, useSyncs } from "./ldap";
import { GroupForm, NodeToken } from "./nodes";
import { EditSetting } from "./settings";

interface StepProps {
  id: string;
  title: string;
  isDone?: boolean;
  isOptional?: boolean;
  detail?: ComponentChildren;
  tools?: ComponentChildren;
  children?: ComponentChildren;
}

function Step({ id, title, isDone, isOptional, detail, tools, children }: StepProps) {
  return (
    <li data-step={id}>
      <div class="step">
        <div>
          {title}
          <small>{detail}</small>
        </div>
        <div class="tools">{tools}</div>
        <Badge state={isDone ? "Done" : isOptional ? "Optional" : "To do"} />
      </div>
      {children}
    </li>
  );
}

/** T is the message of the kind that `noun` names. */
interface ObjectStepProps<T> {
  noun: string;
  title: string;
  /** Preset in the form. */
  values?: Partial<T>;
  isDone?: (objects: T[]) => boolean;
}

function ObjectStep<T extends StoredObject>({
  noun,
  title,
  values,
  isDone = (objects) => objects.length > 0,
}: ObjectStepProps<T>) {
  const kind = kindOf(noun);
  const { data, problem } = useQuery(`${kind.service}_List`, {}, [kind.type]);
  const objects = (data?.objects ?? []) as T[];
  const names = objects
    .map((o) => [o.name, o.status, o.reason].filter(Boolean).join(": "))
    .join(", ");
  return (
    <Step
      id={noun}
      title={title}
      isDone={isDone(objects)}
      tools={<CreateObject kind={kind} values={values} />}
      detail={names && <a href={href(pageOfNoun(noun) ?? "")}>{names}</a>}
    >
      <ProblemNotice problem={problem} />
    </Step>
  );
}

function SettingStep({
  name,
  title,
  wanted,
  isOptional,
}: {
  name: string;
  title: string;
  wanted: string;
  isOptional?: boolean;
}) {
  const setting = useQuery("SettingService_Get", { name }, ["Setting"]).data;
  return (
    <Step
      id={name}
      title={title}
      isDone={setting?.value === wanted}
      isOptional={isOptional}
      detail={setting && `${name} = ${setting.value}`}
      tools={setting && <EditSetting setting={setting} />}
    />
  );
}

function LdapSteps() {
  const syncs = useSyncs().data ?? [];
  const kind = kindOf("ldapauth");
  const authentication = useQuery("LdapAuthenticationService_Get", {}, [kind.type]).data;
  return (
    <>
      <ObjectStep<LdapDirectory>
        noun="ldap"
        title={t("Add the LDAP directory, with the template")}
        values={{ syncInterval: 1, syncUnit: "day" }}
      />
      <Step
        id="sync"
        title={t("Sync the users")}
        isDone={syncs.length > 0 && syncs.every((sync) => sync.lastSuccessUs !== "0")}
        detail={<a href="#/jobs">{t("Jobs")}</a>}
      >
        {syncs.length > 0 && <Syncs rows={syncs} />}
      </Step>
      <Step
        id="schedule"
        title={t("Schedule the sync, so that leavers are disabled")}
        detail={<a href={href("ldap")}>{t("Directories")}</a>}
        isDone={syncs.length > 0 && syncs.every((sync) => sync.nextSyncUs !== "0")}
      />
      <Step
        id="ldapauth"
        title={t("Check passwords by LDAP bind")}
        isDone={authentication?.enabled === true}
        tools={authentication && <EditObject kind={kind} object={authentication} />}
      />
    </>
  );
}

function NodeSteps({ live }: { live: Live }) {
  const groups = useQuery("GroupService_List", {}, [POLL]).data?.groups ?? [];
  const names = (rows: { name: string }[]) => rows.map(({ name }) => name).join(", ");
  return (
    <>
      <Step
        id="nodes"
        title={t("Join more nodes")}
        isOptional
        isDone={live.status.nodes.length > 1}
        detail={names(live.status.nodes)}
        tools={<NodeToken />}
      />
      {live.kind === "central" && (
        <Step
          id="group"
          title={t("Pair the publisher and the subscriber")}
          isOptional
          isDone={groups.length > 0}
          detail={names(groups)}
          tools={<GroupForm />}
        />
      )}
    </>
  );
}

function CentralSteps() {
  return (
    <>
      <SettingStep
        name="directory.im_address_scheme"
        wanted="directory-uri"
        isOptional
        title={t("Use the directory URI as the IM address")}
      />
      <ObjectStep<Domain>
        noun="domain"
        title={t("Add each IM domain of the LDAP users")}
        values={{ authentication: "ldap" }}
      />
      <ObjectStep<FeatureGroupTemplate>
        noun="template"
        title={t("Create a feature group template with IM and presence on")}
        values={{ homeCluster: true, imEnabled: true }}
        isDone={(all) => all.some((o) => o.homeCluster && o.imEnabled)}
      />
      <LdapSteps />
      <ObjectStep<TelephonyCluster>
        noun="telephony"
        title={t("Add each telephony cluster, after the steps in its own console")}
        isDone={(all) => all.length > 0 && all.every((o) => o.status === "Synchronized")}
      />
    </>
  );
}

function TelephonySteps() {
  return (
    <>
      <ObjectStep
        noun="ucservice"
        title={t("Create a UC service for the central publisher, and one for the subscriber")}
      />
      <ObjectStep<ServiceProfile>
        noun="profile"
        title={t("Create the service profile")}
        values={{ isDefault: true }}
        isDone={(all) => all.some((o) => o.imPrimary)}
      />
      <ObjectStep<FeatureGroupTemplate>
        noun="template"
        title={t("Create a feature group template with IM and presence off")}
        values={{ homeCluster: true, imEnabled: false }}
        isDone={(all) => all.some((o) => o.homeCluster && !o.imEnabled)}
      />
      <LdapSteps />
      <SettingStep name="oauth.enabled" wanted="true" title={t("Turn on OAuth")} />
      <ObjectStep noun="oauthclient" title={t("Register the client application")} />
      <ObjectStep<AppUser>
        noun="appuser"
        title={t("Create the AXL account for the central cluster")}
        values={{ roles: ["axl"] }}
        isDone={(all) => all.some((o) => o.roles.some((role) => role.startsWith("axl")))}
      />
    </>
  );
}

export function Deployment({ live }: { live: Live }) {
  const { isInitialised, domain } = live.status;
  const isCentral = live.kind === "central";
  const start = (
    <>
      <Action
        id="NodeService_Join"
        name={t("Join a cluster")}
        isHidden={isInitialised}
        ask={["addresses", "token"]}
      />
      <Action
        id="ClusterService_Initialize"
        name={t("Create the cluster")}
        isHidden={isInitialised}
        look="primary"
        ask={["domain"]}
      />
    </>
  );
  return (
    <>
      <Section title={isCentral ? t("Central cluster") : t("Telephony cluster")}>
        <ol class="steps">
          <Step
            id="cluster"
            title={t("Form the cluster")}
            isDone={isInitialised}
            tools={start}
            detail={isInitialised ? domain : t("The other steps appear afterwards.")}
          />
          {isInitialised && <NodeSteps live={live} />}
          {isInitialised && (isCentral ? <CentralSteps /> : <TelephonySteps />)}
        </ol>
      </Section>
      {isInitialised && (
        <Section
          title={t("DNS records for your zones")}
          command="dns"
          tools={<a href="#/checks">{t("Check the deployment")}</a>}
        >
          <ListTable
            id="NodeService_ListDns"
            list="records"
            topics={[POLL]}
            columns={["name", "type", "value"]}
            empty={t("There is none.")}
          />
        </Section>
      )}
    </>
  );
}
