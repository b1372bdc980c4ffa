/**
 * The cluster's record of its backup destinations. Each destination is stored as a definition (a
 * replicated metadata record) that names its newest backup. So even a node that has never made a
 * backup knows what its destination must contain.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { type ClusterClient, Definitions } from '@kvstore/cluster-client';
import { BACKUP_ID, type Failure, isFailure } from '@kvstore/contract';
import type { DefinitionId } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';

const knownSchema = z.object({
  /**
   * The cluster that wrote the record. A restored store inherits the old cluster's records, and
   * ignores them.
   */
  clusterId: z.string(),
  /** The destination's path, or `s3://bucket/prefix` (`BackupTarget.name`). */
  place: z.string(),
  /** Id of the newest backup there. */
  backup: z.string().regex(BACKUP_ID),
  /** Host and data directory of the service that wrote there last. */
  writer: z.string().optional(),
  /** Identifies the physical directory, whatever its path (`FolderFacts.identity`). */
  folder: z.string().optional(),
});

export type KnownDestination = z.infer<typeof knownSchema>;

/** The methods throw a `BackupError` with the code NO_SOURCE if the cluster cannot serve the request. */
export interface DestinationRegistry {
  list(): Promise<readonly KnownDestination[]>;
  set(destination: KnownDestination): Promise<void>;
  delete(place: string): Promise<void>;
}

export type RegistryClient = Pick<ClusterClient, 'write' | 'query' | 'definitionKinds'>;

/**
 * The definition kind of these records. The prefix `region-` keeps them from being copied to a
 * mirror.
 */
const KIND = 'region-backups';
const TIMEOUT_MS = 10_000;

export function clusterRegistry(client: RegistryClient, clusterId: string): DestinationRegistry {
  const definitions = new Definitions(client, 'backup');
  return {
    async list() {
      const found = await definitions.list(KIND, TIMEOUT_MS);
      return orThrow(found)
        .flatMap(({ body }) => decode(body) ?? [])
        .filter((each) => each.clusterId === clusterId);
    },
    async set(destination) {
      const body = encodeUtf8(JSON.stringify(destination));
      orThrow(await definitions.set(idOf(destination.place), body, undefined, TIMEOUT_MS));
    },
    async delete(place) {
      orThrow(await definitions.delete(idOf(place), undefined, TIMEOUT_MS));
    },
  };
}

function idOf(place: string): DefinitionId {
  return { kind: KIND, namespace: '', name: hash('sha256', place) };
}

function decode(body: Uint8Array): KnownDestination | undefined {
  try {
    return knownSchema.parse(JSON.parse(decodeUtf8(body)));
  } catch {
    return undefined;
  }
}

function orThrow<Result extends object>(result: Result | Failure): Result {
  if (!isFailure(result)) return result;
  throw new BackupError(
    'NO_SOURCE',
    `the cluster's record of its backup destinations is unavailable (${result.code})`,
    'Wait until the cluster is healthy (check with `kvstore status`). Backups resume automatically.',
  );
}
