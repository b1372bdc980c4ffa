/**
 * The subject grammar: `kv.<cluster>.<group>.…`, so that clusters and groups can share a NATS.
 *
 *   live, mark, beacon                      published to all subscribers
 *   consensus.<node>.{propose,read-index,pull,raft,vote,hello,status,members}
 *   storage.<node>.{read,outcomes,snapshot,hello,status}
 *   gateway.<name>.{outcomes,hello}
 *   backup.<name>.{hello,backup}
 *   log.<epoch>                             the committed log in JetStream
 *   kv.<cluster>.inbox.<role>.<name>.…      where the answers to a process's requests come
 *
 * Every token is `[a-z0-9-]+`: no wildcard, space or dot can come in through a name.
 */
import { assert, type NodeId } from '@kvstore/std';
import { SenderRole } from './frame.ts';

const TOKEN = /^[a-z0-9][a-z0-9-]{0,62}$/;
const KNOWN_NODES_MAX = 256;

export function isSubjectToken(text: string): boolean {
  return TOKEN.test(text);
}

export const ConsensusOperation = {
  propose: 'propose',
  readIndex: 'read-index',
  pull: 'pull',
  /** Appends, their answers and commit notices, on the data lane. */
  raft: 'raft',
  /** Votes and heartbeats, on the control lane. */
  vote: 'vote',
} as const;
export type ConsensusOperation = (typeof ConsensusOperation)[keyof typeof ConsensusOperation];

export const StorageOperation = {
  read: 'read',
  outcomes: 'outcomes',
  /** Of another storage, which wants a copy of what this one holds. */
  snapshot: 'snapshot',
} as const;
export type StorageOperation = (typeof StorageOperation)[keyof typeof StorageOperation];

/** What the control plane can ask of a process. */
export const ControlOperation = {
  hello: 'hello',
  status: 'status',
  /** Of a consensus process: lists and changes the members. */
  members: 'members',
  /** Of a backup service: what it has, and what it is to do. */
  backup: 'backup',
} as const;
export type ControlOperation = (typeof ControlOperation)[keyof typeof ControlOperation];

/** The subjects of one group of one cluster. */
export class Subjects {
  readonly live: string;
  readonly mark: string;
  readonly beacon: string;
  /** Of the streams of every epoch: a wildcard. */
  readonly logs: string;
  readonly #cluster: string;
  readonly #prefix: string;
  /** Why cached: a new string is flattened and hashed at its first lookup, which is once for each message. */
  readonly #known = {
    consensus: new Map<string, Map<string, string>>(),
    storage: new Map<string, Map<string, string>>(),
    gateway: new Map<string, Map<string, string>>(),
  };

  constructor(cluster: string, group: string) {
    assert(isSubjectToken(cluster), 'cluster name must match [a-z0-9][a-z0-9-]{0,62}');
    assert(isSubjectToken(group), 'group must match [a-z0-9][a-z0-9-]{0,62}');
    this.#cluster = cluster;
    this.#prefix = `kv.${cluster}.${group}`;
    this.live = `${this.#prefix}.live`;
    this.mark = `${this.#prefix}.mark`;
    this.beacon = `${this.#prefix}.beacon`;
    this.logs = `${this.#prefix}.log.*`;
  }

  /** Whether several processes listen to it; every other subject belongs to one. */
  isShared(subject: string): boolean {
    return subject === this.live || subject === this.mark || subject === this.beacon;
  }

  consensus(node: NodeId, operation: ConsensusOperation): string {
    return this.#subject('consensus', node, operation);
  }

  /** Finds the node whose consensus alone hears a subject for this operation; undefined for all other subjects. */
  nodeOf(operation: ConsensusOperation): (subject: string) => string | undefined {
    const [before, after] = [`${this.#prefix}.consensus.`, `.${operation}`];
    return (subject) =>
      subject.startsWith(before) && subject.endsWith(after)
        ? subject.slice(before.length, -after.length)
        : undefined;
  }

  storage(node: NodeId, operation: StorageOperation): string {
    return this.#subject('storage', node, operation);
  }

  /** Where a storage sends the outcomes of this gateway's batches. */
  gatewayOutcomes(gateway: string): string {
    return this.#subject('gateway', gateway, 'outcomes');
  }

  control(role: SenderRole, name: string, operation: ControlOperation): string {
    assert(isSubjectToken(name), 'name must match [a-z0-9][a-z0-9-]{0,62}');
    return `${this.#prefix}.${role}.${name}.${operation}`;
  }

  /** Of the stream that holds the committed log since this epoch began. */
  log(epoch: number): string {
    return `${this.#prefix}.log.${epoch}`;
  }

  /** Prefix of the subjects at which one process receives answers. */
  inbox(role: SenderRole, name: string): string {
    assert(isSubjectToken(name), 'name must match [a-z0-9][a-z0-9-]{0,62}');
    return inbox(this.#cluster, role, name);
  }

  #subject(role: Exclude<SenderRole, 'backup'>, name: string, operation: string): string {
    const ofRole = this.#known[role];
    const known = ofRole.get(name)?.get(operation);
    if (known !== undefined) return known;
    assert(
      role !== 'gateway' || isSubjectToken(name),
      'gateway name must match [a-z0-9][a-z0-9-]{0,62}',
    );
    if (ofRole.size >= KNOWN_NODES_MAX) ofRole.clear();
    const subject = `${this.#prefix}.${role}.${name}.${operation}`;
    ofRole.set(name, (ofRole.get(name) ?? new Map<string, string>()).set(operation, subject));
    return subject;
  }
}

function inbox(cluster: string, role: string, name: string): string {
  return `kv.${cluster}.inbox.${role}.${name}`;
}

/** Name of that stream; stream names allow no dots. */
export function logStreamName(cluster: string, group: string, epoch: number): string {
  return `KV_LOG_${cluster}_${group}_${epoch}`;
}

export interface BusIdentity {
  readonly cluster: string;
  readonly group: string;
  /** `node`: consensus and storage of that name, and a gateway, in one process. */
  readonly role: SenderRole | 'node';
  readonly name: string;
  /** Of a `node`: the name of its gateway. */
  readonly gateway?: string;
}

interface BusPermissions {
  readonly publish: readonly string[];
  readonly subscribe: readonly string[];
}

/** What one process may say and hear on NATS: allow-lists of subjects, nothing else is allowed. */
export function busPermissions(identity: BusIdentity): BusPermissions {
  const { role, name, gateway = name } = identity;
  if (role !== 'node') return permissionsOf({ ...identity, role });
  const parts = [
    permissionsOf({ ...identity, role: SenderRole.consensus }),
    permissionsOf({ ...identity, role: SenderRole.storage }),
    permissionsOf({ ...identity, role: SenderRole.gateway, name: gateway }),
  ];
  const all = (of: keyof BusPermissions): readonly string[] => [
    ...new Set(parts.flatMap((each) => each[of])),
  ];
  return { publish: all('publish'), subscribe: all('subscribe') };
}

function permissionsOf({
  cluster,
  group,
  role,
  name,
}: BusIdentity & { readonly role: SenderRole }): BusPermissions {
  const prefix = `kv.${cluster}.${group}`;
  const answers = (...roles: readonly SenderRole[]): string[] =>
    roles.map((to) => `kv.${cluster}.inbox.${to}.>`);
  const own = `${prefix}.${role}.${name}`;
  const heard = [`${own}.*`, `${inbox(cluster, role, name)}.>`];
  const hello = `${own}.hello`;
  switch (role) {
    case SenderRole.consensus:
      return {
        publish: [
          `${prefix}.live`,
          `${prefix}.mark`,
          ...['raft', 'vote', 'hello'].map((each) => `${prefix}.consensus.*.${each}`),
          // For encryption at rest: it asks for the feature level, and for a flush.
          ...['consensus', 'storage'].map((each) => `${prefix}.${each}.*.status`),
          `${prefix}.log.*`,
          ...answers('consensus', 'storage', 'gateway', 'backup'),
          '$JS.API.INFO',
          '$JS.API.STREAM.NAMES',
          ...['CREATE', 'INFO', 'MSG.GET', 'DELETE'].map((each) => `$JS.API.STREAM.${each}.*`),
        ],
        subscribe: [...heard, `${prefix}.mark`, `${prefix}.beacon`],
      };
    case SenderRole.storage:
      return {
        publish: [
          `${prefix}.beacon`,
          hello,
          `${prefix}.consensus.*.pull`,
          `${prefix}.storage.*.snapshot`,
          `${prefix}.gateway.*.outcomes`,
          ...answers('consensus', 'storage', 'gateway', 'backup'),
          ...['INFO', 'MSG.GET'].map((each) => `$JS.API.STREAM.${each}.*`),
        ],
        subscribe: [...heard, `${prefix}.live`, `${prefix}.mark`, `${prefix}.beacon`],
      };
    case SenderRole.gateway:
      return {
        publish: [
          hello,
          ...['propose', 'read-index', 'status', 'members'].map(
            (each) => `${prefix}.consensus.*.${each}`,
          ),
          ...['read', 'outcomes', 'status'].map((each) => `${prefix}.storage.*.${each}`),
          `${prefix}.backup.*.backup`,
          ...answers('gateway'),
        ],
        subscribe: [...heard, `${prefix}.mark`, `${prefix}.beacon`],
      };
    case SenderRole.backup:
      // Also as a gateway of this name: it reads what backups are compared with, and restores as ordinary writes.
      return {
        publish: [
          hello,
          ...['pull', 'propose', 'read-index', 'status'].map(
            (each) => `${prefix}.consensus.*.${each}`,
          ),
          ...['snapshot', 'read', 'outcomes', 'status'].map(
            (each) => `${prefix}.storage.*.${each}`,
          ),
          ...answers('backup', 'gateway'),
          ...['INFO', 'MSG.GET'].map((each) => `$JS.API.STREAM.${each}.*`),
        ],
        subscribe: [
          ...heard,
          `${prefix}.gateway.${name}.outcomes`,
          `${prefix}.mark`,
          `${prefix}.beacon`,
        ],
      };
  }
}
