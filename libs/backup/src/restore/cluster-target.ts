/**
 * The reads and writes with which a restore puts a backup's keys and settings into a running
 * cluster. `#retrier` repeats an operation after a transient failure, such as a timeout.
 *
 * The last argument of `write` and `writeIf`, such as 'retained', is the kind of outcome that the
 * command is expected to have. `writeIf` resolves to undefined if the command's condition fails.
 *
 * Processes of an older version may hold the cluster at a feature level that lacks a command.
 * Most methods check that with `#isHeldBelowLevel`, and then skip the command or use a fallback.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Definitions, type KvEntry, needsUpgrade } from '@kvstore/cluster-client';
import { ETCD_PORT_NAMESPACE, isFailure } from '@kvstore/contract';
import {
  type Change,
  type Condition,
  type DefinitionId,
  type FoundDefinition,
  ID_BASE_LEVEL,
  KEPT_CREATION_LEVEL,
  MIRRORS_LEVEL,
  type NamespaceCount,
  type NamespacesResult,
  type PutOutcome,
  type RangeResult,
  RESTORED_METADATA_LEVEL,
  type RestorePause,
  type RetentionRule,
  type WriteRequest,
} from '@kvstore/state-machine';
import { type Clock, type Revision, revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { latestReader } from '../scratch/cluster-reader.ts';
import { countQuery } from '../scratch/count-live.ts';
import type { RestorableValue, KeySelection, LiveKey } from '../scratch/live-keys.ts';
import {
  tryAdvanceRevision,
  queryCluster,
  type ClusterCalls,
  readEntry,
  RESTORE_ORIGIN,
  removeUnleased,
  retainedChanges,
  TIMEOUT_MS,
  unavailableError,
  uploadValue,
  write,
  writeIf,
} from './cluster-writes.ts';
import {
  EXPIRY_TOLERANCE_MS,
  type ExistingKey,
  type ExistingVersion,
  type RestoreTarget,
} from './restore-target.ts';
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
const PUT_TRIES_MAX = 10;
/** A page of keys small enough for one transaction to compare and delete. */
const REMOVAL_PAGE = { give: 'keys', limit: 500, bytesMax: 64 * 1024 } as const;
const ENTRIES_PAGE = { limit: 1_000, bytesMax: 256 * 1024 } as const;

export class ClusterTarget implements RestoreTarget {
  /**
   * True once a key was restored without its version and timestamps, because the cluster's feature
   * level is too low to keep them.
   */
  hasResetMetadata = false;
  hasResetCreation = false;
  readonly #client: ClusterCalls;
  readonly #clock: Pick<Clock, 'wallMs'>;
  readonly #retrier: Retrier;
  readonly #definitions: Definitions;
  /**
   * How far the cluster's clock is ahead of the local one, estimated from the timestamps of write
   * results. Needed only for an older cluster, which takes a relative TTL instead of an expiry
   * time.
   */
  #clockSkewMs = 0;

  constructor({ client, clock, retrier }: ClusterTargetOptions) {
    this.#client = client;
    this.#clock = clock;
    this.#retrier = retrier;
    this.#definitions = new Definitions(client, RESTORE_ORIGIN.principal);
  }

  /**
   * Throws unless the store is a primary. A cluster that is too old for mirrors counts as a
   * primary.
   */
  async requirePrimary(): Promise<void> {
    const role = await this.#retrier.run(async () =>
      this.#isHeldBelowLevel(MIRRORS_LEVEL)
        ? 'primary'
        : (await queryCluster(this.#client, { kind: 'mirror' })).role,
    );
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
    await this.#retrier.run(async () => {
      if (!this.#isHeldBelowLevel(MIRRORS_LEVEL)) await write(this.#client, request, 'mirrored');
    });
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

  /**
   * Removes the selected keys, except those that are attached to a lease. Returns the number of
   * keys that were kept.
   */
  async remove(selection: KeySelection, onRemoved: (keys: number) => void): Promise<number> {
    const { namespace, prefix = EMPTY } = selection;
    const names =
      namespace === undefined ? (await this.#namespaces()).map(({ name }) => name) : [namespace];
    let keptCount = 0;
    // A namespace may appear on several pages of the listing.
    for (const name of new Set(names)) {
      let resumeAt: Uint8Array | undefined;
      do {
        // `countQuery` only supplies the range. `REMOVAL_PAGE` overrides its `give`, so the query
        // returns keys instead of a count.
        const query = { ...countQuery(name, prefix, { resumeAt }), ...REMOVAL_PAGE };
        const page: RangeResult = await this.#retrier.run(() => queryCluster(this.#client, query));
        const keys = page.entries.map(({ key }) => key);
        const removed = await this.#retrier.run(() => removeUnleased(this.#client, name, keys));
        keptCount += keys.length - removed;
        onRemoved(removed);
        ({ resumeAt } = page);
      } while (resumeAt !== undefined);
    }
    return keptCount;
  }

  /**
   * Raises the cluster's revision to `targetRevision`, and its counter for new ids (such as lease
   * ids) to `idBase`. Returns false, without effect, if the cluster's feature level is too low for
   * the `skip-ahead` command.
   */
  skipAhead(targetRevision: Revision, idBase: number): Promise<boolean> {
    const request = {
      kind: 'skip-ahead',
      ...STORE_ORIGIN,
      revision: targetRevision,
      idBase,
    } as const;
    return this.#retrier.run(async () => {
      if (this.#isHeldBelowLevel(ID_BASE_LEVEL)) return false;
      await write(this.#client, request, 'retained');
      return true;
    });
  }

  /**
   * The fallback for `skipAhead` while processes of an older version run. Returns false if the
   * cluster has any key that is not attached to a lease.
   */
  advanceRevision(targetRevision: Revision): Promise<boolean> {
    // Read first, because an attempt that timed out may have succeeded.
    return this.#retrier.run(
      async () =>
        (await this.revision()) >= targetRevision ||
        tryAdvanceRevision(this.#client, targetRevision),
    );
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
      // A cluster that is too old for this kind of definition has none.
      const levelOfKind = this.#client.definitionKinds.byName(kind).requiredLevel(undefined);
      if (this.#isHeldBelowLevel(levelOfKind)) return [];
      throw unavailableError(found);
    });
  }

  async *versions(
    namespace: string,
    prefix: Uint8Array,
  ): AsyncGenerator<ExistingVersion, undefined> {
    // `attributes` leaves out the values, which are not needed here. An older cluster may not
    // support that option.
    const give = this.#client.featureLevel < RESTORED_METADATA_LEVEL ? 'entries' : 'attributes';
    for await (const { key, record } of this.entries(namespace, prefix, give)) {
      yield { key, version: record.version };
    }
  }

  async *entries(
    namespace: string,
    prefix: Uint8Array,
    give: 'entries' | 'attributes' = 'entries',
  ): AsyncGenerator<ExistingKey> {
    let resumeAt: Uint8Array | undefined;
    do {
      // As in `remove`, `countQuery` only supplies the range.
      const query = { ...countQuery(namespace, prefix, { resumeAt }), ...ENTRIES_PAGE, give };
      const page: RangeResult = await this.#retrier.run(() => queryCluster(this.#client, query));
      for (const { key, record } of page.entries) if (record !== undefined) yield { key, record };
      ({ resumeAt } = page);
    } while (resumeAt !== undefined);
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
      const kind = this.#client.definitionKinds.byName(id.kind);
      if (isPermanent || this.#isHeldBelowLevel(kind.requiredLevel(body))) return result.detail;
      throw unavailableError(result);
    });
  }

  async pauseDefinitions(): Promise<void> {
    for (const { name, restore } of this.#client.definitionKinds.all) {
      if (restore.pause !== undefined) await this.#pauseKind(name, restore.pause);
    }
  }

  /** Returns false if a leased key has this name. See `#restoreKey`. */
  put(key: LiveKey): Promise<boolean> {
    return this.#retrier.run(() => this.#restoreKey(key));
  }

  read(key: LiveKey): Promise<RestorableValue | undefined> {
    return this.#retrier.run(() => latestReader(this.#client)(key));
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

  /** Whether older processes keep the cluster below this feature level. */
  #isHeldBelowLevel(level: number): boolean {
    const { featureLevel, upgradePending } = this.#client;
    return featureLevel < level && needsUpgrade(upgradePending);
  }

  /**
   * Restores one key. Returns false if the cluster has a leased key of this name, which must never
   * be overwritten.
   *
   * The first try requires the key to be absent. If an earlier attempt has written the key, that is
   * enough. If another key of this name exists without a lease, the next try requires it to still
   * have the revision that was just read (`expectedRevision`).
   *
   * An older cluster adds a second reason to try again. It takes only a relative TTL, so a clock
   * skew shifts the key's expiry. If the shift is too large, the next try corrects for the skew.
   */
  async #restoreKey(backupKey: LiveKey): Promise<boolean> {
    const { namespace, key, value, bytes, contentType, contentEncoding, tags, expiresAt } =
      backupKey;
    // A newer cluster takes the key's version, timestamps and expiry from the request's field
    // `restored`. An older one gets only the remaining TTL.
    const keepsMetadata = !this.#isHeldBelowLevel(RESTORED_METADATA_LEVEL);
    this.hasResetMetadata ||= !keepsMetadata;
    const keepsCreation = !this.#isHeldBelowLevel(KEPT_CREATION_LEVEL);
    this.hasResetCreation ||= !keepsCreation;
    let expectedRevision: Revision | undefined;
    for (let tries = 1; tries <= PUT_TRIES_MAX; tries++) {
      const sentMs = this.#clock.wallMs();
      const ttlMs = expiresAt && Math.max(1, Math.round(expiresAt - sentMs - this.#clockSkewMs));
      const request = {
        ...RESTORE_ORIGIN,
        namespace,
        key,
        conditions: [conditionOf(expectedRevision)],
        contentType,
        tags,
        ...(contentEncoding !== undefined && { contentEncoding }),
        ttlMs: keepsMetadata ? undefined : ttlMs,
        restored: keepsMetadata ? backupKey : undefined,
        keptCreateRevision: keepsCreation ? backupKey.createRevision : undefined,
      };
      const result =
        value instanceof Uint8Array
          ? await writeIf(this.#client, { kind: 'put', ...request, value }, 'put')
          : await this.#putChunks(request, value, bytes);
      if (result === undefined) {
        // The condition has failed: the key exists, or has changed since it was read.
        const current = await readEntry(this.#client, backupKey);
        if (current?.lease !== undefined) return false;
        if (current !== undefined && isAlreadyWritten(current, backupKey)) return true;
        expectedRevision = current?.modRevision;
        continue;
      }
      if (keepsMetadata || expiresAt === undefined || result.expiresAt === undefined) return true;
      // The key was written with a relative TTL: measure the skew, and check the expiry.
      this.#clockSkewMs = result.updatedAt - sentMs;
      if (Math.abs(result.expiresAt - expiresAt) <= EXPIRY_TOLERANCE_MS) return true;
      expectedRevision = result.revision;
    }
    // Give up without an error. The restore ends by comparing all keys with the backup, and reports
    // this key if it differs.
    return true;
  }

  async #putChunks(
    request: Omit<Extract<WriteRequest, { kind: 'put' }>, 'kind' | 'value'>,
    parts: AsyncIterable<Uint8Array>,
    bytes: number,
  ): Promise<PutOutcome | undefined> {
    const uploaded = await uploadValue(this.#client, request, parts, bytes);
    if (uploaded === undefined) return undefined;
    const { checksum, ...chunks } = uploaded;
    const finalWrite = { kind: 'put-upload', ...request, value: EMPTY, chunks, checksum } as const;
    return writeIf(this.#client, finalWrite, 'put');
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

/**
 * Whether an earlier attempt wrote the key before it timed out or was interrupted. Another write
 * would raise the key's version.
 */
function isAlreadyWritten(current: KvEntry, { version, createdAt, updatedAt }: LiveKey): boolean {
  return (
    current.version >= version && current.createdAt === createdAt && current.updatedAt === updatedAt
  );
}

function conditionOf(expectedRevision: Revision | undefined): Condition {
  return expectedRevision === undefined
    ? { kind: 'absent' }
    : { kind: 'mod-revision-in', revisions: [expectedRevision] };
}
