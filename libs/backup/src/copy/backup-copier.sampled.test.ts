import { buffer } from 'node:stream/consumers';
import type { ConsensusPulls } from '@kvstore/replica';
import { chain, logIndex, SeededRandom, term, type Timers } from '@kvstore/std';
import { amount, rethrow } from '@kvstore/testing';
import { BackupError } from '../backup-error.ts';
import { BackupKey } from '../objects/backup-key.ts';
import { type BackupRecord, fileHashesOf } from '../repository/backup-record.ts';
import { decodeEntries, encodeEntries } from '../repository/log-entries.ts';
import { CLUSTER, recordOf, sha256Of, store } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import { WriterClaim } from '../repository/writer-claim.ts';
import { prune } from '../retention/prune.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { BackupCopier } from './backup-copier.ts';

const DAY_MS = 86_400_000;
const KEY = new BackupKey(Buffer.alloc(32, 1));
const FULL = new BackupError('TARGET_FULL', 'no space', 'Make some.');
const ruleOf = (daily: number) => ({ daily, weekly: 0, monthly: 0, timeZone: 'UTC' });

/** A first target that a test fills, and a copier whose rounds it runs. */
class Site {
  readonly first = new MemoryTarget();
  second = new MemoryTarget();
  keys = [KEY];
  source = new Repository(this.first, CLUSTER, this.keys);
  nowMs = Date.parse('2026-01-01T02:00:00Z');
  end = 0;
  /** Identifies the log. Different numbers produce different entries. */
  log = 1;
  copier!: BackupCopier;
  #claim!: WriterClaim;
  #newest: BackupRecord | undefined;
  #next = (): void => undefined;
  #ended = (): void => undefined;

  get copy(): Repository {
    return new Repository(this.second, CLUSTER, this.keys);
  }

  async start(daily: number): Promise<this> {
    this.source = new Repository(this.first, CLUSTER, this.keys);
    const claim = new WriterClaim(this.source.folder, { token: 't', location: 'here' }, () => {});
    await (this.#claim = claim).take();
    const after = (_: number, next: () => void) => {
      this.#next = next;
      this.#ended();
      return { cancel: () => undefined };
    };
    const pull = async (_: string, index: number) => ({ entries: [this.#entry(index)] });
    this.copier = new BackupCopier({
      target: this.second,
      retention: ruleOf(daily),
      location: 'here',
      source: () =>
        this.#newest && {
          repository: this.source,
          claim: this.#claim,
          newest: this.#newest,
          forkIndex: -1,
        },
      clock: { wallMs: () => this.nowMs, monotonicMs: () => this.nowMs },
      timers: { after } as unknown as Timers,
      pulls: { nodes: ['node-1'], pull } as unknown as ConsensusPulls,
      latestAnnouncement: () => undefined,
      fetchConfirmedCommitIndex: async () => this.end,
      onNotice: () => undefined,
      onFatal: rethrow,
    });
    this.#next = () => this.copier.start();
    return this;
  }

  /** Runs one round of the copier, and returns its error code, if any. */
  async round(): Promise<string | undefined> {
    await new Promise<void>((resolve) => {
      this.#ended = resolve;
      this.#next();
    });
    return this.copier.state.error?.code;
  }

  async archive(first = this.end + 1, last = first): Promise<void> {
    const entries = Array.from({ length: last - first + 1 }, (_, n) => this.#entry(first + n));
    const piece = { first: logIndex(first), last: logIndex(last) };
    await this.source.log.put(piece, encodeEntries(entries));
    this.end = Math.max(this.end, last);
  }

  /** Merges small log pieces, as the archiver does. */
  async merge(first: number): Promise<void> {
    const small = await this.source.log.list(first);
    if (small.length < 2) return;
    await this.archive(small[0]!.first, this.end);
    await this.source.log.remove(small);
  }

  /** Advances the clock by a day, and makes a backup. */
  async backUp(): Promise<BackupRecord> {
    await this.archive();
    this.nowMs += DAY_MS;
    const contents = [`manifest ${this.end}`, 'shared', `segment ${this.end}`];
    const made = recordOf(new Date(this.nowMs).toISOString(), this.end, contents);
    const { index, term, chain } = this.#entry(this.end);
    this.#newest = { ...made, position: { index, term, chain } };
    await store(this.source, this.#newest, contents);
    return this.#newest;
  }

  /**
   * Reads every backup of the copy, and the log after the oldest. Returns the backup ids and the
   * end of the log.
   */
  async restorable(): Promise<{ ids: string[]; end: number }> {
    const { backups, files, log } = this.copy;
    const records = (await backups.list()).backups;
    for (const sha256 of records.flatMap(fileHashesOf)) await buffer(files.get(sha256));
    let end: number = records.at(-1)?.position.index ?? this.end;
    for await (const step of log.coveringPieces(logIndex(end + 1))) {
      for await (const { index } of decodeEntries(log.read(step, true), '')) end = index;
    }
    return { ids: records.map(({ id }) => id), end };
  }

  #entry(index: number) {
    const position = { index: logIndex(index), term: term(1), chain: chain(index * 10 + this.log) };
    return { ...position, kind: 1 as const, body: Uint8Array.of(1) };
  }
}

test.each(Array.from({ length: amount(1, 6) }, (_, n) => n + 1))(
  'whatever fails, the copy has whole backups, and catches up by its own retention (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const chance = (of: number): boolean => random.below(of) === 0;
    const daily = seed % 2 === 0 ? 2 : 5;
    const site = await new Site().start(daily);
    const made = [(await site.backUp()).id];
    let unmerged = 1;
    for (let step = 0; step < amount(12, 40); step++) {
      await site.archive();
      if (chance(4)) made.unshift((await site.backUp()).id);
      if (chance(4)) {
        await site.merge(unmerged);
        unmerged = site.end + 1;
      }
      await prune(site.source, ruleOf(3), () => site.nowMs);
      site.second.onChange = () => {
        if (chance(6)) throw FULL;
      };
      await site.round();
      for (const record of (await site.copy.backups.list()).backups) {
        expect(await site.copy.files.findMissing(fileHashesOf(record))).toEqual([]);
      }
      site.second.onChange = () => {};
      if (chance(5)) await site.start(daily);
      if (await site.round()) expect(await site.round()).toBeUndefined();
      expect(await site.restorable()).toEqual({ ids: made.slice(0, daily), end: site.end });
    }
  },
);

test('nothing is sent twice, also if the copy keeps less than the source', async () => {
  const site = await new Site().start(1);
  for (let n = 0; n < 3; n++) await site.backUp();
  await site.archive();
  await site.round();
  const changed: string[] = [];
  site.second.onChange = (_, path) => void changed.push(path.slice(CLUSTER.length));
  await site.start(1);
  await site.round();
  expect(changed).toEqual(['/writer.json', '/about.json']);
});

test('small pieces are replaced by the merged one, also if they are merged while they are copied', async () => {
  const site = await new Site().start(1);
  await site.backUp();
  for (let n = 0; n < 140; n++) await site.archive();
  await site.round();
  for (let n = 0; n < 3; n++) await site.archive();
  const put = site.second.put.bind(site.second);
  site.second.put = async (path, parts) => {
    site.second.put = put;
    await put(path, parts);
    await site.merge(81);
  };
  expect([await site.round(), await site.round()]).toEqual([undefined, undefined]);
  expect(await site.copy.log.list(81)).toEqual([{ first: 81, last: 144 }]);
});

test('what is deleted from the source stays in the copy', async () => {
  const site = await new Site().start(7);
  const old = await site.backUp();
  await site.archive();
  await site.round();
  site.first.objects.clear();
  expect(await site.round()).toBeUndefined();
  await site.start(7);
  const next = await site.backUp();
  await site.round();
  expect(await site.restorable()).toEqual({ ids: [next.id, old.id], end: site.end });
});

test('a copy that was emptied is reported, and filled again', async () => {
  const site = await new Site().start(7);
  const { id } = await site.backUp();
  await site.round();
  site.second.objects.clear();
  site.nowMs += 5_000;
  expect(await site.round()).toBe('ARCHIVE_LOST');
  expect(site.copier.state.lagMs).toBe(5_000);
  await site.round();
  expect(site.copier.state).toMatchObject({ error: undefined, lagMs: 0, newest: { id } });
});

test('a damaged backup is left out and reported, and the rest is copied', async () => {
  const site = await new Site().start(7);
  const good = await site.backUp();
  await site.backUp();
  const path = `${CLUSTER}/files/${sha256Of(`segment ${site.end}`)}`;
  site.first.objects.set(path, site.first.objects.get(path)!.subarray(0, -1));
  await site.round();
  await site.archive();
  expect(await site.round()).toBe('DAMAGED');
  expect(await site.restorable()).toEqual({ ids: [good.id], end: site.end });
});

test('after a key rotation, new backups of the copy need only the new key', async () => {
  const site = await new Site().start(1);
  await site.backUp();
  await site.round();
  site.keys = [new BackupKey(Buffer.alloc(32, 2)), KEY];
  await site.start(1);
  const { id } = await site.backUp();
  await site.round();
  site.keys = site.keys.slice(0, 1);
  expect((await site.restorable()).ids).toEqual([id]);
});

test('a copy that has another log, or is the source itself, is not changed', async () => {
  const site = await new Site().start(7);
  await site.backUp();
  await site.round();
  site.log = 2;
  await site.backUp();
  for (const [second, code] of [
    [site.second, 'FOREIGN_LOG'],
    [site.first, 'TARGET_INVALID'],
  ] as const) {
    site.second = second;
    await site.start(7);
    const before = new Map(second.objects);
    expect(await site.round()).toBe(code);
    expect(second.objects).toEqual(before);
  }
});
