/**
 * The subject grammar: `kv.<cluster>.<group>.…`, so that clusters and groups can share one NATS
 * deployment. The list below omits that prefix. Only the inbox subject is shown in full.
 *
 *   live, mark, beacon                      broadcasts: entries, leader status, storage status
 *   consensus.<node>.{propose,read-index,pull,raft,vote,hello,status,members}
 *   storage.<node>.{read,outcomes,snapshot,hello,status}
 *   gateway.<name>.{outcomes,hello}
 *   backup.<name>.{hello,backup}
 *   log.<epoch>                             the committed log in JetStream
 *   kv.<cluster>.inbox.<role>.<name>.…      replies to a process's requests
 *
 * Every token is `[a-z0-9-]+`: no wildcard, space or dot can come in through a name.
 *
 * `busPermissions` derives from this grammar which subjects each process may use on NATS.
 */
import { assert, type NodeId } from '@kvstore/std';
import { LRUCache } from 'lru-cache';
import { SenderRole } from './frame.ts';

const TOKEN = /^[a-z0-9][a-z0-9-]{0,62}$/;
const CACHED_NAMES_MAX = 256;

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
  /** A request from another storage for a copy of this storage's data. */
  snapshot: 'snapshot',
} as const;
export type StorageOperation = (typeof StorageOperation)[keyof typeof StorageOperation];

/** The requests that a process answers on the control plane. */
export const ControlOperation = {
  hello: 'hello',
  status: 'status',
  /** Served by a consensus process: lists and changes the members. */
  members: 'members',
  /** Served by a backup service: reports its state and starts jobs. */
  backup: 'backup',
} as const;
export type ControlOperation = (typeof ControlOperation)[keyof typeof ControlOperation];

/** The subjects of one group of one cluster. */
export class Subjects {
  readonly live: string;
  readonly announcement: string;
  readonly beacon: string;
  /** A wildcard subject that matches the log streams of all epochs. */
  readonly logs: string;
  readonly #cluster: string;
  readonly #prefix: string;
  /**
   * The subjects of frequent messages are cached by role, name and operation, because a new string
   * for each message would have to be flattened and hashed by V8 when the bus looks it up.
   */
  readonly #cache = {
    consensus: new LRUCache<string, Map<string, string>>({ max: CACHED_NAMES_MAX }),
    storage: new LRUCache<string, Map<string, string>>({ max: CACHED_NAMES_MAX }),
    gateway: new LRUCache<string, Map<string, string>>({ max: CACHED_NAMES_MAX }),
  };

  constructor(cluster: string, group: string) {
    assert(isSubjectToken(cluster), 'cluster name must match [a-z0-9][a-z0-9-]{0,62}');
    assert(isSubjectToken(group), 'group must match [a-z0-9][a-z0-9-]{0,62}');
    this.#cluster = cluster;
    this.#prefix = `kv.${cluster}.${group}`;
    this.live = `${this.#prefix}.live`;
    this.announcement = `${this.#prefix}.mark`;
    this.beacon = `${this.#prefix}.beacon`;
    this.logs = `${this.#prefix}.log.*`;
  }

  /** Whether several processes subscribe to the subject. Every other subject belongs to one process. */
  isShared(subject: string): boolean {
    return subject === this.live || subject === this.announcement || subject === this.beacon;
  }

  consensus(node: NodeId, operation: ConsensusOperation): string {
    return this.#subject('consensus', node, operation);
  }

  /**
   * Returns a function that maps a consensus subject for this operation to its node, and any other
   * subject to undefined.
   */
  nodeExtractorFor(operation: ConsensusOperation): (subject: string) => string | undefined {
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

  /** The subject of the stream that holds the committed log since this epoch began. */
  log(epoch: number): string {
    return `${this.#prefix}.log.${epoch}`;
  }

  /** Prefix of the subjects at which one process receives answers. */
  inbox(role: SenderRole, name: string): string {
    assert(isSubjectToken(name), 'name must match [a-z0-9][a-z0-9-]{0,62}');
    return inboxPrefix(this.#cluster, role, name);
  }

  #subject(role: Exclude<SenderRole, 'backup'>, name: string, operation: string): string {
    const byName = this.#cache[role];
    const cached = byName.get(name)?.get(operation);
    if (cached !== undefined) return cached;
    // The other roles are named by a `NodeId`, which is already validated.
    assert(
      role !== 'gateway' || isSubjectToken(name),
      'gateway name must match [a-z0-9][a-z0-9-]{0,62}',
    );
    const subject = `${this.#prefix}.${role}.${name}.${operation}`;
    const byOperation = byName.get(name) ?? new Map<string, string>();
    byOperation.set(operation, subject);
    byName.set(name, byOperation);
    return subject;
  }
}

function inboxPrefix(cluster: string, role: string, name: string): string {
  return `kv.${cluster}.inbox.${role}.${name}`;
}

/** The name of an epoch's log stream; stream names allow no dots. */
export function logStreamName(cluster: string, group: string, epoch: number): string {
  return `KV_LOG_${cluster}_${group}_${epoch}`;
}

export interface BusIdentity {
  readonly cluster: string;
  readonly group: string;
  /**
   * The role `node` is one process that runs three services. Its consensus and storage are named by
   * `name`, and its gateway by `gateway`.
   */
  readonly role: SenderRole | 'node';
  readonly name: string;
  /** The gateway's name, for the `node` role. */
  readonly gateway?: string;
}

interface BusPermissions {
  readonly publish: readonly string[];
  readonly subscribe: readonly string[];
}

/**
 * The subjects that one process may publish and subscribe to on NATS. All others are denied. The
 * wildcard `*` matches one token, and `>` all remaining tokens. To answer a request, a process must
 * be allowed to publish to the sender's inbox.
 */
export function busPermissions(identity: BusIdentity): BusPermissions {
  const { role, name, gateway = name } = identity;
  if (role !== 'node') return permissionsOf({ ...identity, role });
  const servicePermissions = [
    permissionsOf({ ...identity, role: SenderRole.consensus }),
    permissionsOf({ ...identity, role: SenderRole.storage }),
    permissionsOf({ ...identity, role: SenderRole.gateway, name: gateway }),
  ];
  const unionOf = (direction: keyof BusPermissions): readonly string[] => [
    ...new Set(servicePermissions.flatMap((each) => each[direction])),
  ];
  return { publish: unionOf('publish'), subscribe: unionOf('subscribe') };
}

function permissionsOf({
  cluster,
  group,
  role,
  name,
}: BusIdentity & { readonly role: SenderRole }): BusPermissions {
  const prefix = `kv.${cluster}.${group}`;
  const inboxesOf = (...roles: readonly SenderRole[]): string[] =>
    roles.map((to) => `kv.${cluster}.inbox.${to}.>`);
  const ownPrefix = `${prefix}.${role}.${name}`;
  const ownSubjects = [`${ownPrefix}.*`, `${inboxPrefix(cluster, role, name)}.>`];
  // A process sends `hello` to its own name, to detect another process that uses the name.
  const hello = `${ownPrefix}.hello`;
  switch (role) {
    case SenderRole.consensus:
      return {
        publish: [
          `${prefix}.live`,
          `${prefix}.mark`,
          ...['raft', 'vote', 'hello'].map((each) => `${prefix}.consensus.*.${each}`),
          // Encryption at rest uses status requests to get the feature level and to ask for a
          // flush.
          ...['consensus', 'storage'].map((each) => `${prefix}.${each}.*.status`),
          `${prefix}.log.*`,
          ...inboxesOf('consensus', 'storage', 'gateway', 'backup'),
          '$JS.API.INFO',
          '$JS.API.STREAM.NAMES',
          ...['CREATE', 'INFO', 'MSG.GET', 'DELETE'].map((each) => `$JS.API.STREAM.${each}.*`),
        ],
        subscribe: [...ownSubjects, `${prefix}.mark`, `${prefix}.beacon`],
      };
    case SenderRole.storage:
      return {
        publish: [
          `${prefix}.beacon`,
          hello,
          `${prefix}.consensus.*.pull`,
          `${prefix}.storage.*.snapshot`,
          `${prefix}.gateway.*.outcomes`,
          ...inboxesOf('consensus', 'storage', 'gateway', 'backup'),
          ...['INFO', 'MSG.GET'].map((each) => `$JS.API.STREAM.${each}.*`),
        ],
        subscribe: [...ownSubjects, `${prefix}.live`, `${prefix}.mark`, `${prefix}.beacon`],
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
          ...inboxesOf('gateway'),
        ],
        subscribe: [...ownSubjects, `${prefix}.mark`, `${prefix}.beacon`],
      };
    case SenderRole.backup:
      // The backup service also acts as a gateway of the same name: it reads keys to verify
      // backups, and restores with ordinary writes.
      return {
        publish: [
          hello,
          ...['pull', 'propose', 'read-index', 'status'].map(
            (each) => `${prefix}.consensus.*.${each}`,
          ),
          ...['snapshot', 'read', 'outcomes', 'status'].map(
            (each) => `${prefix}.storage.*.${each}`,
          ),
          ...inboxesOf('backup', 'gateway'),
          ...['INFO', 'MSG.GET'].map((each) => `$JS.API.STREAM.${each}.*`),
        ],
        subscribe: [
          ...ownSubjects,
          `${prefix}.gateway.${name}.outcomes`,
          `${prefix}.mark`,
          `${prefix}.beacon`,
        ],
      };
  }
}
