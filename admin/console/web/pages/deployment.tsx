// SPDX-License-Identifier: Apache-2.0
// The steps of docs/deploy/centralized-deployment.md. A step is done when it is configured and its checks pass.
import { useState } from "preact/hooks";
import { call, callAll, kindOf, type StoredObject, type Values } from "../core/api";
import { capitalize, t } from "../core/i18n";
import { href, pageOfNoun } from "../core/links";
import { POLL, useLoad, type Live } from "../core/live";
import type { LdapSyncStatus } from "../core/messages";
import { Action } from "../ui/action";
import { CreateObject, EditObject } from "../ui/object";
import { ListTable } from "../ui/table";
import { CopyButton, Loaded, ProblemNotice, Section } from "../ui/widgets";
import { Runs, Step, useFindings, useRun, type StepProps } from "./checklist";
import { Syncs, useSyncs } from "./ldap";
import { GroupForm, NodeToken } from "./nodes";
import { EditSetting } from "./settings";

/** The client ID with which the web client asks for tokens. */
const WEB_CLIENT_ID = "web-chat";
const WEB_PORT = 5443;

/** The families of checks that the steps use, except "ldap". */
const FAMILIES =
  "raft node ports dns endpoints recommended deployment auth telephony phone ils".split(" ");
/** The types of the objects that loadConfig() reads. */
const TOPICS = (
  "Setting Domain FeatureGroupTemplate LdapDirectory LdapAuthentication TelephonyCluster " +
  "PresenceGateway UcService ServiceProfile OauthClient AppUser SipTrunk TrunkStatus IlsConfig"
).split(" ");

async function loadConfig(isCentral: boolean) {
  const settings = call("SettingService_List", {});
  const groups = call("GroupService_List", {});
  const queries = {
    settings: settings.then((reply) => reply.settings),
    groups: groups.then((reply) => reply.groups.map(({ name }) => name)),
    templates: callAll("FeatureGroupTemplateService_List", "objects", {}),
    directories: callAll("LdapDirectoryService_List", "objects", {}),
    authentication: call("LdapAuthenticationService_Get", {}),
    domains: isCentral ? callAll("DomainService_List", "objects", {}) : [],
    clusters: isCentral ? callAll("TelephonyClusterService_List", "objects", {}) : [],
    gateways: isCentral ? callAll("PresenceGatewayService_List", "objects", {}) : [],
    services: isCentral ? [] : callAll("UcServiceService_List", "objects", {}),
    profiles: isCentral ? [] : callAll("ServiceProfileService_List", "objects", {}),
    clients: isCentral ? [] : callAll("OauthClientService_List", "objects", {}),
    appUsers: isCentral ? [] : callAll("AppUserService_List", "objects", {}),
    trunks: isCentral ? [] : callAll("SipTrunkService_List", "objects", {}),
    ils: isCentral ? undefined : call("IlsConfigService_Get", {}),
  };
  const entries = Object.entries(queries).map(async ([key, query]) => [key, await query]);
  return Object.fromEntries(await Promise.all(entries)) as {
    [Key in keyof typeof queries]: Awaited<(typeof queries)[Key]>;
  };
}

type Config = Awaited<ReturnType<typeof loadConfig>>;

interface Site {
  config: Config;
  syncs: LdapSyncStatus[];
  live: Live;
}

function settingOf({ settings }: Config, name: string) {
  return settings.find((setting) => setting.name === name);
}

interface ObjectStepProps extends Omit<StepProps, "id"> {
  noun: string;
  objects: Pick<StoredObject, "name">[];
  /** Preset in the form. */
  values?: Values;
  required?: string[];
}

function ObjectStep({ noun, objects, values, required, ...step }: ObjectStepProps) {
  const names = objects.map(({ name }) => name).join(", ");
  return (
    <Step
      id={noun}
      isConfigured={objects.length > 0}
      tools={<CreateObject kind={kindOf(noun)} values={values} required={required} />}
      detail={names && <a href={href(pageOfNoun(noun) ?? "")}>{names}</a>}
      {...step}
    />
  );
}

interface SettingStepProps extends StepProps {
  config: Config;
  wanted: string;
}

/** Its ID is the name of the setting. */
function SettingStep({ config, wanted, ...step }: SettingStepProps) {
  const setting = settingOf(config, step.id);
  return (
    <Step
      isConfigured={setting?.value === wanted}
      detail={setting && `${step.id} = ${setting.value}`}
      tools={setting && <EditSetting setting={setting} />}
      {...step}
    />
  );
}

function NodeSteps({ config: { groups }, live }: Site) {
  return (
    <>
      <Step
        id="nodes"
        title={t("Join more nodes")}
        isOptional
        isConfigured={live.status.nodes.length > 1}
        checks={["node.others", "node.answers"]}
        detail={live.status.nodes.map(({ name }) => name).join(", ")}
        tools={<NodeToken />}
      />
      {live.kind === "central" && (
        <Step
          id="group"
          title={t("Pair the publisher and the subscriber")}
          isOptional
          isConfigured={groups.length > 0}
          checks={["node.groups"]}
          isTested
          detail={groups.join(", ")}
          tools={<GroupForm />}
        />
      )}
    </>
  );
}

function RecommendedStep() {
  const { findings, isRunning } = useFindings(["recommended"]);
  // The fix of each note is "presencectl setting set NAME VALUE; ...", from check_values.c.
  const changes = findings.flatMap(({ fix, seen }) => {
    const [, name, value] = /^presencectl setting set (\S+) (\S+);/.exec(fix) ?? [];
    return name && value ? [{ name, value, seen }] : [];
  });
  const apply = async () => {
    for (const { name, value } of changes) await call("SettingService_Set", { name, value });
    return {};
  };
  const list = (
    <ul>
      {changes.map(({ name, value, seen }) => (
        <li>
          <code>{`${name} = ${value}`}</code>
          <small>
            {t("Without it:")} <span lang="en">{capitalize(seen)}</span>
          </small>
        </li>
      ))}
    </ul>
  );
  return (
    <Step
      id="recommended"
      title={t("Apply the recommended values")}
      isConfigured={!changes.length}
      checks={["recommended"]}
      detail={changes.length > 0 && t("Settings that differ: {0}", changes.length)}
      tools={
        <Action
          id="SettingService_Set"
          name={t("Apply")}
          subject={t("Recommended values")}
          verb={t("Apply")}
          isHidden={isRunning || !changes.length}
          text={t("These settings change on all nodes, even if you have set them yourself.")}
          details={list}
          submit={apply}
        />
      }
    />
  );
}

function LdapSteps({ config: { templates, directories, authentication }, syncs, live }: Site) {
  const imEnabled = live.kind === "central";
  const template = templates.find((one) => one.homeCluster && one.imEnabled === imEnabled);
  return (
    <>
      <ObjectStep
        noun="template"
        title={
          imEnabled
            ? t("Create a feature group template with IM and presence on")
            : t("Create a feature group template with IM and presence off")
        }
        objects={templates}
        values={{ homeCluster: true, imEnabled }}
        isConfigured={!!template}
      />
      <ObjectStep
        noun="ldap"
        title={t("Add the LDAP directory, with the template")}
        objects={directories}
        values={{ featureGroupTemplate: template?.name }}
        required={["featureGroupTemplate"]}
        checks={["ldap.directory", "deployment.template"]}
      />
      <Step
        id="sync"
        title={t("Sync the users")}
        isConfigured={syncs.some(({ job, lastSuccessUs }) => job ?? lastSuccessUs !== "0")}
        checks={["ldap.sync"]}
        detail={<a href={href("jobs")}>{t("Jobs")}</a>}
      >
        {syncs.length > 0 && <Syncs rows={syncs} />}
      </Step>
      <Step
        id="schedule"
        title={t("Schedule the sync, so that leavers are disabled")}
        isConfigured={directories.length > 0}
        checks={["ldap.schedule"]}
        isTested
        detail={<a href={href("ldap")}>{t("Directories")}</a>}
      />
      <Step
        id="ldapauth"
        title={t("Check passwords by LDAP bind")}
        isConfigured={authentication.enabled}
        checks={[authentication.servers.length ? "ldap.authentication" : "ldap.directory"]}
        tools={<EditObject kind={kindOf("ldapauth")} object={authentication} />}
      />
    </>
  );
}

function DnsStep() {
  const endpoints = ["node", "srv", "uds", "upload", "public_url"];
  return (
    <Step
      id="dns"
      title={t("Publish the DNS records that are listed below")}
      isConfigured
      checks={["dns", ...endpoints.map((name) => `endpoints.${name}`)]}
    />
  );
}

function WebClientStep({ config }: Site) {
  const setting = settingOf(config, "webchat.enabled");
  const [address] = useFindings(["deployment.web_client"]).findings;
  const url = /https:\S+$/.exec(address?.seen ?? "")?.[0];
  return (
    <Step
      id="web-client"
      title={t("Give users the address of the web client")}
      isOptional
      isConfigured={setting?.value === "true"}
      checks={[
        "deployment.web_client",
        "ports.web",
        "ports.public_web",
        "endpoints.public_url",
      ]}
      isTested={!!url}
      detail={
        url && (
          <a href={url} target="_blank" rel="noreferrer">
            {url}
          </a>
        )
      }
      tools={
        url ? (
          <CopyButton text={url} />
        ) : (
          setting?.value === "false" && <EditSetting setting={setting} />
        )
      }
    />
  );
}

function TurnStep({ config }: Site) {
  const services = settingOf(config, "calls.services");
  const secret = settingOf(config, "calls.secret");
  return (
    <Step
      id="turn"
      title={t("Add a TURN server and its secret, for calls across NAT")}
      isOptional
      isConfigured={/(^| )turns?:/.test(services?.value ?? "") && !!secret?.isSet}
      checks={["endpoints.calls"]}
      detail={services?.value}
      tools={
        <>
          {services && <EditSetting setting={services} button={t("Servers")} />}
          {secret && <EditSetting setting={secret} button={t("Secret")} />}
        </>
      }
    />
  );
}

function CentralSteps(site: Site) {
  const { config } = site;
  const { domains, clusters, gateways } = config;
  const hasIlsFindings = useFindings(["ils"]).findings.length > 0;
  return (
    <>
      <SettingStep
        id="directory.im_address_scheme"
        config={config}
        wanted="directory-uri"
        isOptional
        title={t("Use the directory URI as the IM address")}
      />
      <ObjectStep
        noun="domain"
        title={t("Add each IM domain of the LDAP users")}
        objects={domains}
        values={{ authentication: "ldap" }}
        checks={["auth.mechanisms", "auth.plain"]}
      />
      <LdapSteps {...site} />
      <ObjectStep
        noun="telephony"
        title={t("Add each telephony cluster, after the steps in its own console")}
        objects={clusters}
        checks={["telephony"]}
      />
      <Step
        id="ils"
        title={t("With several telephony clusters, connect them by ILS and add the hub")}
        isOptional
        isConfigured={hasIlsFindings || clusters.some(({ ilsRole }) => ilsRole === "hub")}
        checks={["ils"]}
      />
      <DnsStep />
      <WebClientStep {...site} />
      <Step
        id="phone"
        title={t("Turn on phone presence for each telephony cluster")}
        isOptional
        isConfigured={gateways.length > 0}
        checks={["phone"]}
        isTested={gateways.every(({ status }) => status === "Up")}
        detail={<a href={href("objects/telephony")}>{t("Telephony clusters")}</a>}
      />
      <TurnStep {...site} />
    </>
  );
}

function TelephonySteps(site: Site) {
  const { config, syncs } = site;
  const { profiles, clients, appUsers, trunks, ils } = config;
  const services = config.services.filter((one) => one.serviceType === "IM and Presence");
  const trunk = trunks.find(({ isPublishTrunk }) => isPublishTrunk);
  const chatUrl = (host: string) =>
    `https://${host.includes(":") ? `[${host}]` : host}:${WEB_PORT}/chat/`;
  const hasProfile = profiles.some(({ imPrimary }) => imPrimary);
  const users = <a href={href("users")}>{t("Users")}</a>;
  return (
    <>
      <ObjectStep
        noun="ucservice"
        title={t("Create a UC service for the central publisher, and one for the subscriber")}
        objects={services}
        checks={["endpoints.profile"]}
      />
      <ObjectStep
        noun="profile"
        title={t("Create the service profile")}
        objects={profiles}
        values={{
          isDefault: true,
          imPrimary: services[0]?.name,
          imSecondary: services[1]?.name,
        }}
        isConfigured={hasProfile}
        checks={["telephony.profile"]}
        isTested
      />
      <LdapSteps {...site} />
      <Step
        id="users"
        title={t("Keep IM and presence off for all users")}
        isConfigured={syncs.some(({ lastSuccessUs }) => lastSuccessUs !== "0")}
        checks={["telephony.im_enabled", "telephony.users"]}
        isTested
        detail={users}
      />
      <SettingStep
        id="oauth.enabled"
        config={config}
        wanted="true"
        title={t("Turn on OAuth")}
      />
      <ObjectStep
        noun="oauthclient"
        title={t("Register the web client under the name {0}", WEB_CLIENT_ID)}
        objects={clients}
        values={
          clients.some(({ name }) => name === WEB_CLIENT_ID)
            ? undefined
            : { name: WEB_CLIENT_ID, redirectUris: services.map(({ host }) => chatUrl(host)) }
        }
        checks={["deployment.oauth_client"]}
      />
      <ObjectStep
        noun="appuser"
        title={t("Create the AXL account for the central cluster")}
        objects={appUsers}
        values={{ roles: ["axl"] }}
        isConfigured={appUsers.some(({ roles }) => roles.some((one) => one.startsWith("axl")))}
      />
      <Step
        id="ils"
        title={t("With several telephony clusters, join an ILS network")}
        isOptional
        isConfigured={ils?.role !== "standalone"}
        checks={["ils"]}
        detail={<a href={href("ils")}>ILS</a>}
      />
      <DnsStep />
      <Step
        id="phone"
        title={t("Turn on phone presence at the central cluster, and publish it for each user")}
        isOptional
        isConfigured={!!trunk}
        checks={["phone", "deployment.phone_presence"]}
        isTested={trunk?.status === "Up"}
        detail={users}
      />
    </>
  );
}

function ClusterStep({ live: { status } }: { live: Live }) {
  const { isInitialised, domain } = status;
  return (
    <Step
      id="cluster"
      title={t("Form the cluster")}
      isConfigured={isInitialised}
      checks={["raft.cluster", "raft.leader", "raft.quorum"]}
      detail={isInitialised ? domain : t("The other steps appear afterwards.")}
      tools={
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
      }
    />
  );
}

/** Checks contact other servers, so they run only after a change, or when `round` changes. */
function CheckedSteps({ round, ...site }: Site & { round: number }) {
  const { config, syncs, live } = site;
  const synced = syncs.map(({ lastSuccessUs, job }) => [lastSuccessUs, job?.finishedUs]);
  const nodes = live.status.nodes.map(({ name, health }) => [name, health]);
  const runs = [
    // Each bind with a wrong password counts towards a lockout, so other changes do not repeat it.
    useRun(["ldap"], [round, synced, config.directories, config.authentication]),
    useRun(FAMILIES, [round, synced, config, nodes]),
  ];
  return (
    <Runs.Provider value={runs}>
      <ProblemNotice problem={runs.find(({ problem }) => problem)?.problem} />
      <ol class="steps">
        <ClusterStep live={live} />
        <NodeSteps {...site} />
        <RecommendedStep />
        {live.kind === "central" ? <CentralSteps {...site} /> : <TelephonySteps {...site} />}
      </ol>
    </Runs.Provider>
  );
}

function Checklist({ live, round }: { live: Live; round: number }) {
  const config = useLoad(`config ${round}`, () => loadConfig(live.kind === "central"), TOPICS);
  const syncs = useSyncs();
  return (
    <Loaded query={config}>
      {(loaded) => (
        <Loaded query={syncs}>
          {(rows) => <CheckedSteps config={loaded} syncs={rows} live={live} round={round} />}
        </Loaded>
      )}
    </Loaded>
  );
}

export function Deployment({ live }: { live: Live }) {
  const [round, setRound] = useState(0);
  const title = live.kind === "central" ? t("Central cluster") : t("Telephony cluster");
  if (!live.status.isInitialised)
    return (
      <Section title={title}>
        <ol class="steps">
          <ClusterStep live={live} />
        </ol>
      </Section>
    );
  return (
    <>
      <Section
        title={title}
        command="check"
        tools={<button onClick={() => setRound(round + 1)}>{t("Check again")}</button>}
      >
        <Checklist live={live} round={round} />
      </Section>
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
    </>
  );
}
