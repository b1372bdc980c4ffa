/**
 * `<data>/cluster.json`: what runs where, for scripts and tests. It is replaced atomically. Space
 * for the next version is preallocated, so that the file can still be updated on a full disk.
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
import type { PortHolder } from '../processes/port-holder.ts';

export const App = {
  consensus: 'consensus',
  storage: 'storage',
  gateway: 'gateway',
  /** Consensus, storage and gateway in one process. */
  node: 'node',
  backup: 'backup',
  nats: 'nats',
} as const;
export type App = (typeof App)[keyof typeof App];

export interface ProcessEntry {
  readonly name: string;
  readonly app: App;
  /** The member that the process belongs to; null for gateways and nats-servers. */
  readonly node: string | null;
  /** The pid of the current or last run, or null if the process never ran. */
  readonly pid: number | null;
  readonly state: 'running' | 'exited';
  /** The last exit code or signal, or null if the process is running or never ran. */
  readonly exit: number | string | null;
  readonly metrics: string | null;
  readonly log: string;
}

export interface GatewayEntry {
  readonly name: string;
  /** The node that hosts the gateway. Absent if the gateway is a separate process. */
  readonly node?: string;
  readonly http: string;
  readonly grpc: string;
  /** The URL of the gateway's etcd port, if it has one. */
  readonly etcd?: string;
  /** An absolute path. Absent if the gateway requires no token. */
  readonly auth_token_file?: string;
  /** The absolute path of the gateway's certificate. Absent without TLS. */
  readonly cert_file?: string;
  /** The absolute path of the CA certificate, if the command generated it. */
  readonly ca_file?: string;
  /** The client certificate that commands present if the gateway requires one. */
  readonly client?: { readonly cert_file: string; readonly key_file: string };
  /**
   * Who listens on the HTTP port. Only in the supervisor's reply to `status`, not in the file.
   * Absent if the system does not tell.
   */
  readonly port_holder?: PortHolder;
}

export interface NatsEntry {
  readonly name: string;
  readonly url: string;
  /** Who listens on the client port. See `GatewayEntry.port_holder`. */
  readonly port_holder?: PortHolder;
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

/** Extra bytes to preallocate, because the next version of the file may be larger. */
const GROWTH_BYTES = 4096;

/** Throws system errors, leaving the previous file intact. */
export function writeClusterFile(dataDir: string, state: ClusterState): void {
  const path = clusterFilePath(dataDir);
  const next = `${path}.new`;
  const bytes = Buffer.from(`${JSON.stringify(state, undefined, 2)}\n`);
  writeInPlace(next, bytes);
  renameSync(next, path);
  try {
    writeInPlace(next, Buffer.alloc(bytes.length + GROWTH_BYTES, ' '));
  } catch {
    // Preallocation is best effort: there may be space again by the next write.
  }
}

/** Overwrites the file without emptying it first, so that its preallocated space is reused. */
function writeInPlace(path: string, bytes: Uint8Array): void {
  const file = openSync(path, constants.O_RDWR | constants.O_CREAT);
  try {
    writeFileSync(file, bytes);
    ftruncateSync(file, bytes.length);
  } finally {
    closeSync(file);
  }
}

/** Returns the state that the last supervisor wrote, or undefined if it is missing or unreadable. */
export function readClusterFile(dataDir: string): ClusterState | undefined {
  try {
    return JSON.parse(decodeText(readFileSync(clusterFilePath(dataDir)))) as ClusterState;
  } catch {
    return undefined;
  }
}
