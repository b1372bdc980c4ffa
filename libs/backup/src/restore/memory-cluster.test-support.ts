/** For tests: a cluster in memory that is restored into, and a target with the backups of an old one. */
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import {
  DEFAULT_RETENTION,
  type DefinitionId,
  type FoundDefinition,
  type RetentionRule,
} from '@kvstore/state-machine';
import { chain, logIndex, type Revision, SeededRandom, term } from '@kvstore/std';
import type { BackupKey } from '../objects/backup-key.ts';
import { partsOf } from '../objects/parts.test-support.ts';
import { backupIdOf, type BackupRecord } from '../repository/backup-record.ts';
import { encodeEntries } from '../repository/log-entries.ts';
import { Repository } from '../repository/repository.ts';
import {
  linesOf,
  revisionOf,
  type TestBackup,
  type TestHistory,
  wholeOf,
} from '../scratch/history.test-support.ts';
import type { KeySelection, LiveKey } from '../scratch/live-keys.ts';
import type { MemoryTarget } from '../target/memory-target.test-support.ts';
import type { WorkRoom } from '../work-room.ts';
import type { Commit, ExistingKey, PresentRecord, RestoreTarget } from './restore-target.ts';
import type { Settings } from './settings-plan.ts';

export const AMPLE_ROOM: WorkRoom = {
  inStore: async () => Infinity,
  forScratch: async () => Infinity,
};

type StoredKey = LiveKey & { readonly value: Uint8Array; readonly modRevision: Revision };

export class MemoryCluster implements RestoreTarget {
  readonly keys = new Map<string, StoredKey>();
  readonly marks = new Map<string, FoundDefinition>();
  /** The subset of `keys` that belong to a lease. */
  readonly leased = new Set<string>();
  /** Called before each write. It may throw, like a cluster that fails. */
  onPut: (puts: number) => void = () => {};
  present = 0;
  idBase = 0;
  access: Settings['access'] = { revision: 0, document: new Uint8Array(0) };
  retention = DEFAULT_RETENTION;
  puts = 0;
  readonly #random = new SeededRandom(1);

  async revision(): Promise<Revision> {
    return revisionOf(this.present);
  }

  async isNew(): Promise<boolean> {
    return this.present === 0;
  }

  async count(range: KeySelection): Promise<number> {
    return this.#within(range).length;
  }

  async namespaces(): Promise<readonly string[]> {
    return Array.from(this.keys.values(), ({ namespace }) => namespace);
  }

  async skipAhead(to: Revision, idBase: number): Promise<void> {
    this.present = Math.max(this.present, to);
    this.idBase = Math.max(this.idBase, idBase);
  }

  async settings(): Promise<Settings> {
    return { access: this.access, retention: this.retention };
  }

  async setAccess(document: Uint8Array, replaces: number): Promise<boolean> {
    if (replaces !== this.access.revision) return false;
    this.access = { revision: replaces + 1, document };
    return true;
  }

  async setRetention(rule: RetentionRule): Promise<void> {
    this.retention = rule;
  }

  /** Other definitions are tested with the state machine. */
  async definitions(kind: string): Promise<readonly FoundDefinition[]> {
    return [...this.marks.values()].filter(({ id }) => id.kind === kind);
  }

  async setDefinition(id: DefinitionId, body: Uint8Array | undefined): Promise<void> {
    if (body === undefined) this.marks.delete(id.name);
    else this.marks.set(id.name, { id, body } as FoundDefinition);
  }

  async *entries(namespace: string, prefix: Uint8Array): AsyncGenerator<ExistingKey, undefined> {
    for (const id of this.#within({ namespace, prefix }).toSorted()) {
      const [stored, record] = [this.keys.get(id), this.#recordOf(id)];
      if (stored && record) yield { key: stored.key, record };
    }
  }

  chunksOf(): never {
    throw new Error('all values are stored whole');
  }

  addDefinition({ id }: FoundDefinition): Promise<undefined> {
    return Promise.reject(new Error(`the history has no ${id.kind}`));
  }

  async requirePrimary(): Promise<void> {}

  async detachMirrors(): Promise<void> {}

  async pauseDefinitions(): Promise<void> {}

  /** Writes in flight complete in random order. */
  async commit({ namespace, writes }: Commit): Promise<boolean> {
    for (let turns = this.#random.below(4); turns > 0; turns--) await setImmediate();
    const [{ key, revision, restored }] = writes as [Commit['writes'][number]];
    const id = idOf({ namespace, key });
    const value = restored && (await wholeOf(restored.value));
    if (restored) this.onPut((this.puts += 1));
    if ((this.keys.get(id)?.modRevision ?? 0) !== revision) return false;
    const modRevision = revisionOf((this.present += 1));
    if (restored && value) this.keys.set(id, { ...restored, value, modRevision });
    else this.keys.delete(id);
    return true;
  }

  async read(namespace: string, key: Uint8Array): Promise<PresentRecord | undefined> {
    return this.#recordOf(idOf({ namespace, key }));
  }

  #recordOf(id: string): PresentRecord | undefined {
    const record = this.keys.get(id) as PresentRecord | undefined;
    return record && this.leased.has(id) ? { ...record, lease: 1 } : record;
  }

  /** The keys in the format of `TestHistory.at`. */
  lines(): Promise<string[]> {
    const sorted = [...this.keys].toSorted(([a], [b]) => (a < b ? -1 : 1));
    return linesOf(
      (async function* () {
        for (const [, key] of sorted) yield key;
      })(),
    );
  }

  #within({ namespace = '', prefix = new Uint8Array(0) }: KeySelection): string[] {
    const begin = namespace === '' ? '' : `${namespace}\0${Buffer.from(prefix).toString()}`;
    return [...this.keys.keys()].filter((id) => id.startsWith(begin));
  }
}

function idOf({ namespace, key }: Pick<LiveKey, 'namespace' | 'key'>): string {
  return `${namespace}\0${Buffer.from(key).toString()}`;
}

/** Puts backups of a history and its whole log into a target. */
export async function archive(
  target: MemoryTarget,
  { id, name }: BackupRecord['cluster'],
  history: TestHistory,
  backups: readonly TestBackup[],
  keys: readonly BackupKey[] = [],
): Promise<readonly BackupRecord[]> {
  const repository = new Repository(target, id, keys);
  await repository.writeAbout({ name, version: 'test' });
  const records: BackupRecord[] = [];
  for (const { manifest, files, revision, index, logTime } of backups) {
    const sum = createHash('sha256').update(manifest).digest('hex');
    for (const [sha256, bytes] of [[sum, manifest] as const, ...files]) {
      await repository.files.put(sha256, partsOf(Buffer.from(bytes)));
    }
    const record = {
      id: backupIdOf(logTime, revisionOf(revision)),
      cluster: { id, name },
      version: 'test',
      position: { index: logIndex(index), term: term(1), chain: chain(0) },
      revision: revisionOf(revision),
      time: new Date(logTime).toISOString(),
      manifest: sum,
      files: [...files].map(([sha256, { length: bytes }]) => ({ sha256, bytes })),
    };
    await repository.backups.finish(record);
    records.push(record);
  }
  const { entries } = history;
  const piece = { first: logIndex(1), last: logIndex(entries.length) };
  await repository.log.put(piece, encodeEntries(entries));
  return records;
}
