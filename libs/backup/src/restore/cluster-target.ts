/**
 * The reads and writes with which a restore puts a backup's keys and settings into a running
 * cluster. `#retrier` repeats an operation after a transient failure, such as a timeout.
 *
 * The last argument of `write` and `writeIf`, such as 'retained', is the kind of outcome that the
 * command is expected to have. `writeIf` resolves to undefined if the command's condition fails.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Definitions } from '@kvstore/cluster-client';
import { ETCD_PORT_NAMESPACE, isFailure } from '@kvstore/contract';
import {
  type Change,
  type Chunks,
  type DefinitionId,
  type FoundDefinition,
  type NamespaceCount,
  type NamespacesResult,
  type RangeResult,
  type RestorePause,
  type RetentionRule,
} from '@kvstore/state-machine';
import { type Clock, type Revision, revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { countQuery } from '../scratch/count-live.ts';
import type { KeySelection } from '../scratch/live-keys.ts';
import { commitKey, commitTransaction } from './cluster-commits.ts';
import {
  queryCluster,
  type ClusterCalls,
  readEntry,
  RESTORE_ORIGIN,
  retainedChanges,
  TIMEOUT_MS,
  unavailableError,
  write,
  writeIf,
} from './cluster-writes.ts';
import type { Commit, ExistingKey, PresentRecord, RestoreTarget } from './restore-target.ts';
import type { Retrier } from './retry.ts';
import type { Settings } from './settings-plan.ts';

export interface ClusterTargetOptions {
  readonly client: ClusterCalls;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly retrier: Retrier;
}

const EMPTY = new Uint8Array(0);
/**
 * Origin of store-wide commands. The namespace is a placeholder, because every write must name one.
 */
const STORE_ORIGIN = { ...RESTORE_ORIGIN, namespace: 'default' } as const;
/**
 * The highest revision at which a store may still count as new (see `isNew`). Even without user
 * writes, a store uses a few revisions: two for each gateway whose etcd port is used, and one for
 * an index.
 */
const INTERNAL_REVISIONS_MAX = 256;
const ENTRIES_PAGE = { give: 'entries', limit: 1_000, bytesMax: 256 * 1024 } as const;

export class ClusterTarget implements RestoreTarget {
  readonly #client: ClusterCalls;
  readonly #clock: Pick<Clock, 'wallMs'>;
  readonly #retrier: Retrier;
  readonly #definitions: Definitions;

  constructor({ client, clock, retrier }: ClusterTargetOptions) {
    this.#client = client;
    this.#clock = clock;
    this.#retrier = retrier;
    this.#definitions = new Definitions(client, RESTORE_ORIGIN.principal);
  }

  async requirePrimary(): Promise<void> {
    const { role } = await this.#retrier.run(() => queryCluster(this.#client, { kind: 'mirror' }));
    if (role === 'primary') return;
    throw new BackupError(
      'REFUSED',
      `the role of this store is ${role}, and only a primary accepts writes`,
      'Restore on the primary, or promote this store first.',
    );
  }

  /**
   * Detaches standbys and edges. The action `restore` starts a new lineage, which they do not
   * follow.
   */
  async detachMirrors(): Promise<void> {
    const request = {
      kind: 'mirror-control',
      ...STORE_ORIGIN,
      action: { kind: 'restore' },
    } as const;
    await this.#retrier.run(() => write(this.#client, request, 'mirrored'));
  }

  /**
   * Returns the store's revision. It is taken from the result of a count query, whose count is
   * ignored.
   */
  async revision(): Promise<Revision> {
    return (await this.#countIn('default', EMPTY)).revision;
  }

  /**
   * Whether the store shows no sign of user writes: it has no keys, and the only changes in its
   * history are the etcd port's own.
   */
  async isNew(): Promise<boolean> {
    const current = await this.revision();
    if (current === 0) return true;
    if (current > INTERNAL_REVISIONS_MAX) return false;
    const changes = await this.#retrier.run(() => retainedChanges(this.#client));
    const isInternal = ({ namespace }: Change): boolean => namespace === ETCD_PORT_NAMESPACE;
    // Count the keys too, because older changes may have been dropped.
    return changes?.every(isInternal) === true && (await this.count({})) === 0;
  }

  async count({ namespace, prefix = EMPTY }: KeySelection): Promise<number> {
    if (namespace !== undefined) return (await this.#countIn(namespace, prefix)).keys;
    return (await this.#namespaces()).reduce((sum, { keys }) => sum + keys, 0);
  }

  async namespaces(): Promise<readonly string[]> {
    return (await this.#namespaces()).map(({ name }) => name);
  }

  async skipAhead(to: Revision, idBase: number): Promise<void> {
    const request = { kind: 'skip-ahead', ...STORE_ORIGIN, revision: to, idBase } as const;
    await this.#retrier.run(() => write(this.#client, request, 'retained'));
  }

  settings(): Promise<Settings> {
    return this.#retrier.run(async () => ({
      access: await queryCluster(this.#client, { kind: 'access' }),
      retention: await queryCluster(this.#client, { kind: 'retention' }),
    }));
  }

  /**
   * Stores the access rules, if the current rules still have `expectedRevision`. Returns
   * whether `document` is now stored.
   */
  setAccess(document: Uint8Array, expectedRevision: number): Promise<boolean> {
    const request = {
      kind: 'set-access',
      ...STORE_ORIGIN,
      replaces: expectedRevision,
      document,
    } as const;
    return this.#retrier.run(async () => {
      if (await writeIf(this.#client, request, 'access-set')) return true;
      // The condition also fails if an earlier attempt timed out but was applied. So check whether
      // the document is already stored.
      const current = await queryCluster(this.#client, { kind: 'access' });
      return Buffer.compare(current.document, document) === 0;
    });
  }

  async setRetention(rule: RetentionRule): Promise<void> {
    const request = { kind: 'set-retention', ...STORE_ORIGIN, ...rule } as const;
    await this.#retrier.run(() => write(this.#client, request, 'retained'));
  }

  definitions(kind: string): Promise<readonly FoundDefinition[]> {
    return this.#retrier.run(async () => {
      const found = await this.#definitions.list(kind, TIMEOUT_MS);
      if (!isFailure(found)) return found;
      throw unavailableError(found);
    });
  }

  async *entries(
    namespace: string,
    prefix: Uint8Array,
    isSnapshot = false,
  ): AsyncGenerator<ExistingKey, undefined> {
    let page: Partial<RangeResult> = {};
    do {
      // `countQuery` only supplies the range.
      const position = { resumeAt: page.resumeAt, at: isSnapshot ? page.at : undefined };
      const query = { ...countQuery(namespace, prefix, position), ...ENTRIES_PAGE };
      page = await this.#retrier.run(() => queryCluster(this.#client, query));
      for (const { key, record } of page.entries ?? []) if (record) yield { key, record };
    } while (page.resumeAt !== undefined);
  }

  read(namespace: string, key: Uint8Array): Promise<PresentRecord | undefined> {
    return this.#retrier.run(() => readEntry(this.#client, { namespace, key }));
  }

  async *chunksOf({ upload, count }: Chunks): AsyncGenerator<Uint8Array, void> {
    for (let n = 0; n < count; n++) {
      const query = { kind: 'chunk', upload, n } as const;
      const { chunk } = await this.#retrier.run(() => queryCluster(this.#client, query));
      if (chunk === undefined) return;
      yield chunk;
    }
  }

  setDefinition(id: DefinitionId, body: Uint8Array | undefined): Promise<void> {
    return this.#retrier.run(async () => {
      const result = await (body === undefined
        ? this.#definitions.delete(id, undefined, TIMEOUT_MS)
        : this.#definitions.set(id, body, undefined, TIMEOUT_MS));
      if (isFailure(result)) throw unavailableError(result);
    });
  }

  /**
   * Adds a definition. Returns undefined on success, or the reason if the cluster refuses it
   * permanently. An existing definition with the same id is kept, and counts as success.
   */
  addDefinition({ id, body }: FoundDefinition): Promise<string | undefined> {
    return this.#retrier.run(async () => {
      // The expected version 0 requires that the definition does not exist yet.
      const result = await this.#definitions.set(id, body, 0, TIMEOUT_MS);
      if (!isFailure(result) || result.code === 'CONDITION_FAILED') return undefined;
      const isPermanent = result.code === 'QUOTA_EXCEEDED' || result.code === 'INVALID_ARGUMENT';
      if (isPermanent) return result.detail;
      throw unavailableError(result);
    });
  }

  async pauseDefinitions(): Promise<void> {
    for (const { name, restore } of this.#client.definitionKinds.all) {
      if (restore.pause !== undefined) await this.#pauseKind(name, restore.pause);
    }
  }

  commit(commit: Commit): Promise<boolean> {
    return this.#retrier.run(() => {
      const [first, second] = commit.writes;
      if (first !== undefined && second === undefined)
        return commitKey(this.#client, commit, first);
      return commitTransaction(this.#client, commit);
    });
  }

  async #pauseKind(kind: string, pause: RestorePause): Promise<void> {
    const definitions = await this.definitions(kind);
    const claimExpiries = await Promise.all(
      definitions.map(({ id }) => this.#pauseDefinition(id, pause)),
    );
    // Wait until no gateway runs these definitions. A gateway holds an expiring claim on each
    // definition that it runs. The gateway usually notices the pause within a second, and at the
    // latest when it fails to renew the claim. So wait for the last claim to expire.
    const waitMs = Math.min(Math.max(0, ...claimExpiries) - this.#clock.wallMs(), pause.claimMs);
    if (waitMs > 0) await sleep(waitMs);
  }

  /**
   * Pauses a definition, such as a sink. If a gateway has claimed the definition, returns the
   * expiry time of that claim. Otherwise returns 0. The gateway also writes its progress to the
   * definition, which can cause a version conflict. The pause is then retried.
   */
  #pauseDefinition(id: DefinitionId, pause: RestorePause): Promise<number> {
    return this.#retrier.run(async () => {
      const found = await this.#definitions.get(id, TIMEOUT_MS);
      if (found === undefined) return 0;
      if (isFailure(found)) throw unavailableError(found);
      const body = pause.pausedBody(found.body);
      const result = await this.#definitions.set(id, body, found.version, TIMEOUT_MS);
      if (isFailure(result)) throw unavailableError(result);
      return found.claim?.expiresAt ?? 0;
    });
  }

  /** Counts at a single revision. */
  async #countIn(
    namespace: string,
    prefix: Uint8Array,
  ): Promise<{ readonly keys: number; readonly revision: Revision }> {
    let keys = 0;
    let page: Partial<RangeResult> = {};
    do {
      const query = countQuery(namespace, prefix, page);
      page = await this.#retrier.run(() => queryCluster(this.#client, query));
      keys += page.count ?? 0;
    } while (page.resumeAt !== undefined);
    return { keys, revision: page.at?.revision ?? revision(0) };
  }

  async #namespaces(): Promise<NamespacesResult['namespaces']> {
    const counts: NamespaceCount[] = [];
    let page: Partial<NamespacesResult> = {};
    do {
      const query = { kind: 'namespaces', at: page.at, resumeAt: page.resumeAt } as const;
      page = await this.#retrier.run(() => queryCluster(this.#client, query));
      counts.push(...(page.namespaces ?? []));
    } while (page.resumeAt !== undefined);
    return counts;
  }
}
