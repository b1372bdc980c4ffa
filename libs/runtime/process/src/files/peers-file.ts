/**
 * Reads and writes `peers.json`, where a node that runs without NATS servers stores its known peers
 * and their link addresses. The file lets the node keep its own address, and find its cluster even
 * if all configured peers are gone.
 *
 * The file is only a hint: if it is missing or damaged, the node starts from its configuration.
 */
import type { LinkEndpoint, MeshPeers } from '@kvstore/bus';
import { AtomicFile } from '@kvstore/files';
import type { EventLog } from '@kvstore/lifecycle/logs';
import {
  DecodeError,
  decodeText,
  type Disk,
  DiskError,
  encodeUtf8,
  hostPort,
  isNodeId,
  parseHostPort,
} from '@kvstore/std';

const NAME = 'peers.json';
const BYTES_MAX = 64 * 1024;

export interface KnownPeers {
  readonly cluster: string | undefined;
  readonly endpoints: ReadonlyMap<string, LinkEndpoint>;
  /** The `link_address` with which the node last ran. */
  readonly linkAddress?: string | undefined;
}

export async function readPeers(disk: Disk): Promise<KnownPeers> {
  const { cluster, nodes, link_address: linkAddress } = await readPeersJson(disk);
  const endpoints = new Map<string, LinkEndpoint>();
  for (const [name, text] of Object.entries(nodes ?? {})) {
    const endpoint = typeof text === 'string' ? parseHostPort(text) : undefined;
    if (isNodeId(name) && endpoint !== undefined) endpoints.set(name, endpoint);
  }
  return {
    cluster: typeof cluster === 'string' ? cluster : undefined,
    endpoints,
    linkAddress: typeof linkAddress === 'string' ? linkAddress : undefined,
  };
}

/** `disk` must not be in use by another process. */
export async function writePeers(
  disk: Disk,
  { cluster, endpoints, linkAddress }: KnownPeers,
): Promise<void> {
  const nodes = [...endpoints].map(
    ([name, { host, port }]) => [name, hostPort(host, port)] as const,
  );
  const text = JSON.stringify({
    cluster,
    nodes: Object.fromEntries(nodes),
    link_address: linkAddress,
  });
  await new AtomicFile(disk, NAME).write(encodeUtf8(`${text}\n`));
}

export interface PersistPeersOptions {
  readonly cluster: string;
  readonly peers: MeshPeers;
  /** Where this node listens. */
  readonly ownEndpoint: LinkEndpoint;
  readonly linkAddress?: string | undefined;
}

/**
 * Writes the file now, and again after each change. Only one write runs at a time, and changes
 * during a write lead to one further write.
 */
export function persistPeers(
  { cluster, peers, ownEndpoint, linkAddress }: PersistPeersOptions,
  disk: Disk,
  log: EventLog,
): void {
  let isWriting = false;
  let hasChanged = true;
  const writeUntilCurrent = async (): Promise<void> => {
    if (isWriting) return;
    isWriting = true;
    while (hasChanged) {
      hasChanged = false;
      // The file lists this node too.
      const endpoints = new Map([[peers.ownName, ownEndpoint] as const, ...peers.endpoints]);
      await writePeers(disk, { cluster, endpoints, linkAddress });
    }
    isWriting = false;
  };
  const save = (): void => {
    hasChanged = true;
    writeUntilCurrent().catch((error: unknown) => {
      isWriting = false;
      if (!(error instanceof DiskError)) throw error;
      log.event('warn', `${NAME} cannot be written: ${error.message}`, {
        consequence: 'after a restart, this node will know only the peers in its configuration',
      });
    });
  };
  peers.onChange(save);
  save();
}

async function readPeersJson(
  disk: Disk,
): Promise<{ cluster?: unknown; nodes?: object; link_address?: unknown }> {
  try {
    const file = await disk.open(NAME);
    try {
      const bytes = await file.read(0, BYTES_MAX);
      const value: unknown = JSON.parse(decodeText(bytes));
      return typeof value === 'object' && value !== null ? value : {};
    } finally {
      await file.close();
    }
  } catch (error) {
    const isDamaged = error instanceof DecodeError || error instanceof SyntaxError;
    if (isDamaged || error instanceof DiskError) return {};
    throw error;
  }
}
