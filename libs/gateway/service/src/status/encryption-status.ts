/** Encryption at rest in the whole cluster, built only from the answers of its processes. Pure. */
import type { Draft, Encryption } from '@kvstore/api';
import type { NodeStatus } from '@kvstore/cluster-client';
import type { EncryptionState } from '@kvstore/contract';

interface Process {
  readonly node: string;
  readonly part: 'consensus' | 'storage';
  /** Undefined if the process did not answer or its version is too old. */
  readonly state: EncryptionState | undefined;
}

const NEVER_ENCRYPTED = [
  'names of the cluster and its members, Raft terms, and the sizes and times of files and log entries',
  'the cluster secret, passwords of nats-servers and TLS keys in the data directory',
  'keys and namespaces in the audit log and the request log, and the range of a restore in its checkpoint',
  'exports, and backups that were made without backup_key',
];

export function encryptionStatus(nodes: readonly NodeStatus[]): Draft<Encryption> {
  const processes = processesOf(nodes);
  const enabled = processes.some(({ state }) => state?.masterKey !== undefined);
  const mismatch = masterKeyMismatchWarning(nodes);
  return {
    enabled,
    complete: mismatch === undefined && processes.every(({ state }) => isComplete(state)),
    processes: processes.map(processStatus),
    warnings: [
      ...(mismatch === undefined ? [] : [mismatch]),
      ...processes.flatMap(warningsOf),
      ...secretWarnings(processes),
    ],
    never_encrypted: enabled ? NEVER_ENCRYPTED : [],
  };
}

/** Returns a warning if some process cannot decrypt the snapshots or the archive of another. */
export function masterKeyMismatchWarning(nodes: readonly NodeStatus[]): string | undefined {
  const processes = processesOf(nodes).filter(({ state }) => state !== undefined);
  const byKey = new Map<string | undefined, string[]>();
  for (const each of processes) {
    const { masterKey } = each.state ?? {};
    byKey.set(masterKey, [...(byKey.get(masterKey) ?? []), nameOf(each)]);
  }
  const keys = [...byKey.keys()].filter((key) => key !== undefined);
  // `state.opens` lists the name prefixes of the master keys that a process can decrypt with.
  const canDecryptAll = ({ state }: Process): boolean =>
    keys.every((key) => state?.opens.some((prefix) => key.startsWith(prefix)));
  if (processes.every(canDecryptAll)) return undefined;
  const groups = [...byKey].map(([key, names]) => `${key ?? 'none'} on ${names.join(', ')}`);
  return `the members have different master keys: ${groups.join('; ')}`;
}

function processesOf(nodes: readonly NodeStatus[]): readonly Process[] {
  return nodes
    .toSorted((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true }))
    .flatMap((each) =>
      (['consensus', 'storage'] as const).map((part) => ({
        node: each.node,
        part,
        state: each[part]?.encryption,
      })),
    );
}

function nameOf({ node, part }: Process): string {
  return `${part} ${node}`;
}

/**
 * Whether all data of a process is encrypted under its current master key. "Resealing" is the job
 * that brings the data into this state.
 */
function isComplete(state: EncryptionState | undefined): boolean {
  if (state?.masterKey === undefined || state.isResealing || state.plaintextBytes > 0) return false;
  if (state.keyError !== undefined) return false;
  return Object.keys(state.bytesByMasterKey).every((key) => key === state.masterKey);
}

function processStatus({ node, part, state }: Process) {
  if (state === undefined)
    return { node, part, encrypted: [], resealing: false, plain_leftovers: [] };
  return {
    node,
    part,
    master_key: state.masterKey,
    data_key_created_at: state.dataKeyCreatedAt,
    plaintext_bytes: state.plaintextBytes,
    encrypted: Object.entries(state.bytesByMasterKey).map(([master_key, bytes]) => ({
      master_key,
      bytes,
    })),
    resealing: state.isResealing,
    reseal_error: state.resealError,
    plain_leftovers: state.plainLeftovers,
  };
}

function warningsOf(process: Process): readonly string[] {
  const { state } = process;
  const name = nameOf(process);
  if (state === undefined) return [`${name} does not answer, or is too old for encryption`];
  if (state.masterKey === undefined) return [];
  return [
    ...(state.keyError === undefined ? [] : [`${name}: ${state.keyError}`]),
    ...state.plainLeftovers.map(
      (path) => `${name}: ${path} was set aside, and may hold plain text until you delete it`,
    ),
  ];
}

/** Returns one warning per path, because the nodes of a cluster usually use the same paths. */
function secretWarnings(processes: readonly Process[]): readonly string[] {
  const files = processes
    .filter(({ state }) => state?.masterKey !== undefined)
    .flatMap(({ node, state }) => (state?.plainSecrets ?? []).map((path) => ({ node, path })));
  return [...new Set(files.map(({ path }) => path))].map((path) => {
    const holders = files.filter((file) => file.path === path);
    const nodes = holders.map(({ node }) => node).join(', ');
    // The `-also` file holds the second cluster secret, which is accepted during a rotation.
    const variable = path.endsWith('-also')
      ? 'KVSTORE_CLUSTER_SECRET_ALSO_FILE'
      : 'KVSTORE_CLUSTER_SECRET_FILE';
    return `${nodes}: ${path} is plain text beside the encrypted data, and whoever reads it can act as a process of the cluster. Move it off this disk, and restart with its new path in ${variable}`;
  });
}
