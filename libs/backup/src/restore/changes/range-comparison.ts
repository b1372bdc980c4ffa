/**
 * Compares the keys of a backup with those of a cluster, and decides for each what a restore does.
 * Both sides are read in key order, a page at a time.
 *
 * `decideKey` has the rule, which a restore shares with `revert`. Only a restore can also give a key
 * its create revision back, so a key that differs in that alone is written too.
 */
import { type Decision, decideKey, type KeyState, queueOf } from '@kvstore/client/states';
import { equalBytes, logTimeMs, type Revision } from '@kvstore/std';
import { areEqualValues } from '../../scratch/compare.ts';
import { type KeySelection, type LiveKey, LiveKeys } from '../../scratch/live-keys.ts';
import type { ScratchStore } from '../../scratch/scratch-store.ts';
import { storedNamespaces } from '../../scratch/stored-namespaces.ts';
import type { ExistingKey, KeyAction, PresentRecord, RestoreTarget } from '../restore-target.ts';

export interface ComparedKey {
  readonly key: Uint8Array;
  /** The key as the backup has it. */
  readonly earlier: LiveKey | undefined;
  /** What a put stores: `earlier`, with the expiry that was decided. Undefined for other actions. */
  readonly restored: LiveKey | undefined;
  readonly present: PresentRecord | undefined;
  readonly action: KeyAction;
  /** Why the key stays, if it does. */
  readonly reason: Extract<Decision, { action: 'keep' }>['reason'] | undefined;
}

export interface RangeComparisonOptions {
  readonly cluster: Pick<RestoreTarget, 'namespaces' | 'entries' | 'read' | 'chunksOf'>;
  /** The temporary store that holds the backup. Its keys are read at `revision`. */
  readonly scratch: ScratchStore;
  readonly revision: Revision;
  readonly range: KeySelection;
  /** The cluster's revision when the restore began. */
  readonly startRevision: number;
  /** Whether the cluster can give a key the create revision that it has in the backup. */
  readonly keepsCreation: boolean;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

export interface ScanOptions {
  /** Reads the cluster at one revision. Otherwise each page is read as it is then. */
  readonly isSnapshot?: boolean;
}

export class RangeComparison {
  readonly prefix: Uint8Array;
  readonly #options: RangeComparisonOptions;

  constructor(options: RangeComparisonOptions) {
    this.#options = options;
    this.prefix = options.range.prefix ?? new Uint8Array(0);
  }

  /** The namespaces of the range that the backup or the cluster has. */
  async namespaces(): Promise<readonly string[]> {
    const { cluster, scratch, revision, range } = this.#options;
    if (range.namespace !== undefined) return [range.namespace];
    return [...new Set([...storedNamespaces(scratch, revision), ...(await cluster.namespaces())])];
  }

  /** Yields each key that either side has, in order. */
  async *scan(
    namespace: string,
    prefix: Uint8Array,
    { isSnapshot = false }: ScanOptions = {},
  ): AsyncGenerator<ComparedKey, void> {
    const { cluster, scratch, revision, signal } = this.#options;
    const backup = new LiveKeys(scratch, revision, { namespace, prefix });
    const existing = cluster.entries(namespace, prefix, isSnapshot);
    let next = (await existing.next()).value;
    for await (const earlier of backup.withLeased(namespace)) {
      signal.throwIfAborted();
      const { key } = earlier;
      for (; next && Buffer.compare(next.key, key) < 0; next = (await existing.next()).value)
        yield this.#decide(next.key, undefined, next.record);
      if (next === undefined || !equalBytes(next.key, key)) {
        yield this.#decide(key, earlier, undefined);
        continue;
      }
      yield this.#inBoth(earlier, next.record);
      next = (await existing.next()).value;
    }
    for (; next; next = (await existing.next()).value)
      yield this.#decide(next.key, undefined, next.record);
  }

  /** Compares one key as it is now. */
  async ofKey(namespace: string, key: Uint8Array): Promise<ComparedKey> {
    const present = await this.#options.cluster.read(namespace, key);
    const earlier = this.earlierKey(namespace, key);
    return earlier && present
      ? this.#inBoth(earlier, present)
      : this.#decide(key, earlier, present);
  }

  /** Whether a key of the cluster stays as it is, whatever its value. */
  isLeftAlone(namespace: string, { key, record }: ExistingKey): boolean {
    return this.#decide(key, this.earlierKey(namespace, key), record).reason === 'leased';
  }

  earlierKey(namespace: string, key: Uint8Array): LiveKey | undefined {
    const { scratch, revision } = this.#options;
    return LiveKeys.find(scratch, revision, namespace, key);
  }

  /** Whether a client has created the key since the restore began. The backup may have it too. */
  isNew({ present }: ComparedKey): boolean {
    return present !== undefined && present.createRevision > this.#options.startRevision;
  }

  #inBoth(earlier: LiveKey, present: PresentRecord): ComparedKey | Promise<ComparedKey> {
    const { key, value, bytes, createRevision } = earlier;
    const decide = (isSameValue: boolean) => this.#decide(key, earlier, present, isSameValue);
    const isRecreated = this.#options.keepsCreation && createRevision !== present.createRevision;
    if (isRecreated || bytes !== (present.chunks?.bytes ?? present.value.length))
      return decide(false);
    if (value instanceof Uint8Array && present.chunks === undefined)
      return decide(equalBytes(value, present.value));
    const stored = present.chunks ? this.#options.cluster.chunksOf(present.chunks) : present.value;
    return areEqualValues(value, stored).then(decide);
  }

  #decide(
    key: Uint8Array,
    earlier: LiveKey | undefined,
    present: PresentRecord | undefined,
    isSameValue = false,
  ): ComparedKey {
    const decision = decideKey(earlier && stateOf(earlier), present && stateOf(present), {
      nowMs: this.#options.nowMs(),
      isSameValue,
      prunes: true,
      isJob:
        earlier?.expiresAt !== undefined &&
        queueOf(nameOf(key), smallValuesOf({ earlier, present })) !== undefined,
    });
    const restored =
      earlier && decision.action === 'put'
        ? { ...earlier, expiresAt: decision.expiresAt && logTimeMs(decision.expiresAt.getTime()) }
        : undefined;
    const reason = decision.action === 'keep' ? decision.reason : undefined;
    return { key, earlier, restored, present, action: decision.action, reason };
  }
}

/** The values of the key in both states, apart from those in chunks. */
export function smallValuesOf({
  earlier,
  present,
}: Pick<ComparedKey, 'earlier' | 'present'>): readonly Uint8Array[] {
  return [earlier?.value, present?.value].filter((value) => value instanceof Uint8Array);
}

/** A key as a string with one character for each byte, for maps and patterns. */
export function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

export function keyOf(name: string): Uint8Array {
  return Buffer.from(name, 'latin1');
}

function stateOf(record: LiveKey | PresentRecord): KeyState {
  const { contentType, contentEncoding, tags, expiresAt, lease } = record;
  return {
    contentType,
    contentEncoding,
    tags: Object.fromEntries(tags.map(({ name, value }) => [name, value])),
    expiresAt: expiresAt === undefined ? undefined : new Date(expiresAt),
    lease,
  };
}
