/**
 * `<data>/cluster.json`: what runs where, for scripts and tests. It is replaced atomically. Space
 * for the next version is preallocated, because processes also exit and start on a full disk.
 */
import {
  closeSync,
  constants,
  ftruncateSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { decodeText } from '@kvstore/std';

export const App = {
  consensus: 'consensus',
  storage: 'storage',
  gateway: 'gateway',
  /** Consensus, storage and gateway in one. */
  node: 'node',
  backup: 'backup',
  nats: 'nats',
} as const;
export type App = (typeof App)[keyof typeof App];

export interface ProcessEntry {
  readonly name: string;
  readonly app: App;
  /** The member that it is a part of; null for gateways and nats-servers. */
  readonly node: string | null;
  /** The pid of its last run if it has exited; null if it never ran. */
  readonly pid: number | null;
  readonly state: 'running' | 'exited';
  /** Exit code or signal of the last time that it ended; null when it runs or never ran. */
  readonly exit: number | string | null;
  readonly metrics: string | null;
  readonly log: string;
}

export interface GatewayEntry {
  readonly name: string;
  /** Absent when it is a process of its own. */
  readonly node?: string;
  readonly http: string;
  readonly grpc: string;
  /** The URL of its etcd port, if it has one. */
  readonly etcd?: string;
  /** Absolute; absent when it asks for no token. */
  readonly auth_token_file?: string;
  /** Absolute; absent without TLS. The gateway has this certificate. */
  readonly cert_file?: string;
  /** Absolute: the authority of that certificate, where the command has made it. */
  readonly ca_file?: string;
  /** What commands show when the gateway asks for a certificate. */
  readonly client?: { readonly cert_file: string; readonly key_file: string };
}

export interface NatsEntry {
  readonly name: string;
  readonly url: string;
  readonly pid: number | null;
  readonly log: string;
}

export interface ClusterState {
  readonly supervisor_pid: number;
  readonly processes: readonly ProcessEntry[];
  readonly gateways: readonly GatewayEntry[];
  readonly nats: readonly NatsEntry[];
}

export function clusterFilePath(dataDir: string): string {
  return join(dataDir, 'cluster.json');
}

/** Room for the next state to grow. */
const GROWTH_BYTES = 4096;

/** Throws system errors, and then leaves the previous state. */
export function writeClusterFile(dataDir: string, state: ClusterState): void {
  const path = clusterFilePath(dataDir);
  const next = `${path}.new`;
  const bytes = Buffer.from(`${JSON.stringify(state, undefined, 2)}\n`);
  writeInPlace(next, bytes);
  renameSync(next, path);
  try {
    writeInPlace(next, Buffer.alloc(bytes.length + GROWTH_BYTES, ' '));
  } catch {
    // There may be room when it is needed.
  }
}

function writeInPlace(path: string, bytes: Uint8Array): void {
  const file = openSync(path, constants.O_RDWR | constants.O_CREAT);
  try {
    writeFileSync(file, bytes);
    ftruncateSync(file, bytes.length);
  } finally {
    closeSync(file);
  }
}

/** What the last supervisor wrote; undefined when there was none, or it cannot be read. */
export function readClusterFile(dataDir: string): ClusterState | undefined {
  try {
    return JSON.parse(decodeText(readFileSync(clusterFilePath(dataDir)))) as ClusterState;
  } catch {
    return undefined;
  }
}
