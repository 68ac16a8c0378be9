// SPDX-License-Identifier: Apache-2.0
// The parts of the API's messages that pages read. 64-bit integers are strings.

export interface Capacity {
  used: string;
  total: string;
}

export interface NodeStatus {
  name: string;
  health: "OK" | "DEGRADED" | "DOWN";
  reason: string;
  role: string;
  isLeader: boolean;
  trailsBy: string;
  sessions: string;
  capacity?: Capacity;
  address: string;
  version: string;
  state: string;
  stateReason: string;
  isAway: boolean;
  isDrained: boolean;
  canRecover: boolean;
  host: string;
  consoleUrl: string;
  group: string;
}

/** A node that did not answer a request that asks all nodes. */
export interface SilentNode {
  node: string;
  reason: string;
}

export interface ClusterStatus {
  isInitialised: boolean;
  domain: string;
  nodeName: string;
  version: string;
  nodes: NodeStatus[];
  isDegraded: boolean;
  isQuorumLost: boolean;
  restartBlocker: string;
  reason: string;
  hint: string;
  notes: { text: string; hint: string }[];
  capacity?: Capacity;
  capacityAlarms: { text: string; hint: string }[];
}

export interface Sample {
  timeUs: string;
  sessions: string;
  commitRate: number;
  stanzaRate: number;
  loginRate: number;
  cpuPercent: number;
  residentBytes: number;
}

export interface ClusterEvent {
  eventId: string;
  status: ClusterStatus;
  clusterKind: string;
  samples: Sample[];
  changed: string[];
}

export interface Group {
  name: string;
  nodes: { name: string }[];
  mode: string;
  isHa: boolean;
  fallbackSeconds: string;
}

export interface Peer {
  name: string;
  state: string;
  error: string;
  userCount: number;
  queueDepth: number;
}

export interface StoredObject extends Record<string, unknown> {
  name: string;
  uuid: string;
  version: string;
}

export interface ObjectList {
  objects: StoredObject[];
}

export interface Job {
  name: string;
  type: string;
  state: string;
  subject: string;
  message: string;
  dryRun: boolean;
  submittedUs: string;
  finishedUs: string;
  total: number;
  processed: number;
  created: number;
  updated: number;
  disabled: number;
  deleted: number;
  failed: number;
  found: number;
}

export interface User {
  user: string;
  name: string;
  state: string;
  isDisabled: boolean;
  role: string;
  department: string;
  number: string;
  ldapDirectory: string;
  teams: string[];
  archive: string;
  contacts: number;
  waitingMessages: number;
  createdUs: string;
  lastSeenUs: string;
}
