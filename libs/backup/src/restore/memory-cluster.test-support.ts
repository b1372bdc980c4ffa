/** For tests: a cluster in memory that is restored into, and a target with the backups of an old one. */
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import {
  DEFAULT_RETENTION,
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
import type { RestorableValue, KeySelection, LiveKey } from '../scratch/live-keys.ts';
import type { MemoryTarget } from '../target/memory-target.test-support.ts';
import type { RestoreTarget } from './restore-target.ts';
import type { Settings } from './settings-plan.ts';

export class MemoryCluster implements RestoreTarget {
  readonly keys = new Map<string, LiveKey>();
  /** The subset of `keys` that belong to a lease. */
  readonly leased = new Set<string>();
  /** Called before each write. It may throw, like a cluster that fails. */
  onPut: (puts: number) => void = () => {};
  present = 0;
  idBase = 0;
  hasOlderProcesses = false;
  readonly hasResetMetadata = false;
  hasResetCreation = false;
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

  async remove(range: KeySelection, onRemoved: (keys: number) => void): Promise<number> {
    for (const id of this.#within(range).filter((each) => !this.leased.has(each))) {
      this.keys.delete(id);
      this.present += 1;
      onRemoved(1);
    }
    return this.#within(range).length;
  }

  async skipAhead(to: Revision, idBase: number): Promise<boolean> {
    if (this.hasOlderProcesses) return false;
    this.present = Math.max(this.present, to);
    this.idBase = Math.max(this.idBase, idBase);
    return true;
  }

  async advanceRevision(to: Revision): Promise<boolean> {
    if (this.keys.size === this.leased.size) this.present = Math.max(this.present, to);
    return this.present >= to;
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

  /** Definitions are tested with a real cluster. */
  async definitions(): Promise<readonly never[]> {
    return [];
  }

  async *versions(namespace: string, prefix: Uint8Array): AsyncGenerator<LiveKey, undefined> {
    for (const id of this.#within({ namespace, prefix }).toSorted())
      yield this.keys.get(id) as LiveKey;
  }

  entries(): never {
    throw new Error('only quotas and indexes need the entries');
  }

  addDefinition({ id }: FoundDefinition): Promise<undefined> {
    return Promise.reject(new Error(`the history has no ${id.kind}`));
  }

  async requirePrimary(): Promise<void> {}

  async detachMirrors(): Promise<void> {}

  async pauseDefinitions(): Promise<void> {}

  /** Writes in flight complete in random order. */
  async put(key: LiveKey): Promise<boolean> {
    for (let turns = this.#random.below(4); turns > 0; turns--) await setImmediate();
    this.onPut((this.puts += 1));
    if (this.leased.has(idOf(key))) return false;
    const value = await wholeOf(key.value);
    this.present += 1;
    this.keys.set(idOf(key), { ...key, value });
    return true;
  }

  async read(key: LiveKey): Promise<RestorableValue | undefined> {
    return this.keys.get(idOf(key));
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
