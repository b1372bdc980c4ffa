/**
 * The last phase of a seed with roles. Guests, and a person without `kvstore:history`, keep views open while keys are
 * replaced and the clocks jump by more than two minutes. Then they read and watch at revisions on both sides of the jump.
 * The administrator reads at times before, within and after the jump, which takes a new term of the leader.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import { type Dice, eventually } from '@kvstore/testing';
import { shiftClocks } from '../../../faults/inject/clocks.ts';
import { readSetting } from '../../../faults/preloaded/settings.ts';
import type { History, Violation } from '../history.ts';
import { reads } from '../people.ts';
import { ChangeLog } from '../rules/change-log.ts';
import { historyViolations, type PastRead, type Version } from '../rules/recent-history.ts';
import { watchViolations } from '../rules/watches.ts';
import type { Administrator } from '../store/administrator.ts';
import { COLORS, drawDocument, indexOf, JSON_TYPE, type WireEntry } from '../values.ts';
import type { Caller } from './caller.ts';
import { Watcher } from './watcher.ts';

const PREFIX = 'shared/dense/guests/';
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => PREFIX + name);
const CHANGES = 20;
const READS = 30;
const JUMP_MS = 150_000;
/** The horizon moves in steps, so it may be this recent. */
const YOUNG_MS = 100_000;
/** A gateway uses its last horizon for this long. */
const REUSE_MS = 1_000;

export class GuestPhase {
  readonly #callers: readonly Caller[];
  readonly #history: History;
  readonly #admin: Administrator;
  readonly #dice: Dice;
  readonly #watchers: Watcher[] = [];
  readonly #reads: PastRead[] = [];
  /** The cursors of listings from before the jump, with their revisions. */
  readonly #cursors = new Map<Caller, { readonly cursor: string; readonly revision: number }>();
  /** The revisions that the administrator's listings at a time have named. */
  readonly #timedReads: { readonly timeMs: number; readonly revision: number }[] = [];
  #writes = 0;

  /** `history` is that of the callers' scene, and has nothing of the earlier phases. */
  constructor(callers: readonly Caller[], history: History, admin: Administrator, dice: Dice) {
    this.#callers = callers;
    this.#history = history;
    this.#admin = admin;
    this.#dice = dice;
  }

  /** `folder` has the settings of the clocks. */
  async run(folder: string): Promise<Violation[]> {
    try {
      return await this.#run(folder);
    } finally {
      await Promise.all(this.#watchers.map((watcher) => watcher.stop()));
      for (const { wire } of this.#callers) await wire.close();
    }
  }

  async #run(folder: string): Promise<Violation[]> {
    const [admin, history] = [this.#admin, this.#history];
    const { revision: base, entries } = await admin.snapshot(PREFIX);
    for (const key of KEYS) await this.#put(key);
    for (const caller of this.#callers) {
      caller.beginAction(this.#dice.below(2 ** 30));
      this.#watch(caller, undefined);
      await this.#beginListing(caller);
    }
    await this.#change();
    const aged = await admin.revision();
    const youngUntil = performance.now() + YOUNG_MS;
    const agedMs = await this.#writeAndReadLogTime();
    await this.#readAtTimes([agedMs - 1, agedMs, agedMs + 50]);
    const youngFrom = await this.#jump(folder);
    const youngMs = await this.#writeAndReadLogTime();
    const earlierTimes = this.#timedReads.map(({ timeMs }) => timeMs);
    await this.#readAtTimes([...earlierTimes, agedMs + JUMP_MS / 2, youngMs - 1, youngMs + 50]);
    const firstLateWatch = history.watches.length;
    const work = this.#callers.map(async (caller) => {
      this.#watch(caller, youngFrom);
      for (let n = 0; n < 2; n++)
        this.#watch(caller, base + 1 + caller.dice.below(aged - base - 1));
      for (let n = 0; n < READS; n++) {
        const known = caller.dice.oneIn(3) ? await admin.revision() : aged;
        await this.#readPast(caller, Math.max(base + 1, known - caller.dice.below(CHANGES)));
      }
    });
    await Promise.all([...work, this.#change()]);
    await this.#untilWatchesAreCurrent(youngFrom);
    const log = new ChangeLog(base, entries, await admin.changes(base));
    const watches = history.watches.slice(firstLateWatch);
    const violations = [
      ...historyViolations(log, {
        revision: aged,
        youngFrom,
        youngUntil,
        reads: this.#reads,
        watches,
      }),
      ...watchViolations(log, history.watches),
      ...this.#timeViolations(log),
      ...history.violations,
    ];
    const codes = new Set(this.#reads.map(({ call }) => call.code));
    if (violations.length > 0 || (codes.has('OK') && codes.has('REVISION_COMPACTED')))
      return violations;
    const reason = `the guests have not reached both sides of their horizon, but got ${[...codes].join(', ')}`;
    return [{ rule: 'progress', reason, calls: [] }];
  }

  async #readAtTimes(times: readonly number[]): Promise<void> {
    for (const timeMs of times) {
      const request = { prefix: PREFIX, time: new Date(timeMs).toISOString(), limit: 1 };
      const { revision = 0 } = await this.#admin.call('List', request);
      this.#timedReads.push({ timeMs, revision });
    }
  }

  #timeViolations(log: ChangeLog): Violation[] {
    return this.#timedReads.flatMap(({ timeMs, revision }): Violation[] => {
      const first = this.#timedReads.find((read) => read.timeMs === timeMs)?.revision;
      const reason =
        first === revision
          ? log.times.mismatchOf(timeMs, revision)
          : `one time has had the revisions ${first} and ${revision}`;
      return reason === undefined ? [] : [{ rule: 'history', reason, calls: [] }];
    });
  }

  async #put(key: string): Promise<void> {
    const value = drawDocument(this.#dice, key, `guests.${++this.#writes}`, 100);
    await this.#admin.insist('BatchPut', { entries: [{ key, value, content_type: JSON_TYPE }] });
  }

  async #change(): Promise<void> {
    for (let n = 0; n < CHANGES; n++) {
      const key = this.#dice.pick(KEYS);
      await (this.#dice.oneIn(4)
        ? this.#admin.insist('BatchDelete', { keys: [key] })
        : this.#put(key));
    }
  }

  async #writeAndReadLogTime(): Promise<number> {
    const key = 'clock';
    await this.#admin.insist('Put', { key, value: '' });
    const { entries } = await this.#admin.snapshot(key);
    return entries[0]?.writtenAtMs ?? 0;
  }

  /** Returns a revision that is current after the jump. */
  async #jump(folder: string): Promise<number> {
    const beforeMs = await this.#writeAndReadLogTime();
    // A fault may have left log time ahead of the clocks.
    const aheadMs = beforeMs - Date.now() - (readSetting(folder, 'clock') ?? 0);
    shiftClocks(folder, JUMP_MS + Math.max(aheadMs, 0));
    await eventually(
      'log time has jumped',
      async () => (await this.#writeAndReadLogTime()) - beforeMs >= JUMP_MS,
    );
    // No real two minutes have passed, so the gateways have yet to notice.
    await sleep(REUSE_MS);
    return this.#admin.revision();
  }

  #watch(caller: Caller, fromRevision: number | undefined): void {
    const { dice } = caller;
    const query = {
      prefix: PREFIX,
      color: dice.oneIn(3) ? dice.pick(COLORS) : undefined,
      window: dice.oneIn(3) ? { limit: 2, reverse: dice.oneIn(2) } : undefined,
      previous: dice.oneIn(2),
      fromRevision,
      mayStartOver: !dice.oneIn(3),
    };
    this.#watchers.push(new Watcher(caller, query));
  }

  /** Only a watch from before the horizon that may not start over stays refused. */
  async #untilWatchesAreCurrent(youngFrom: number): Promise<void> {
    const served = this.#watchers.filter(
      ({ query: { fromRevision = youngFrom, mayStartOver } }) =>
        mayStartOver || fromRevision >= youngFrom,
    );
    await this.#admin.insist('BatchDelete', { keys: KEYS });
    const last = await this.#admin.revision();
    const entries = COLORS.map((color) => ({
      key: PREFIX + color,
      value: JSON.stringify({ ...JSON.parse(drawDocument(this.#dice, PREFIX, color, 100)), color }),
      content_type: JSON_TYPE,
    }));
    await this.#admin.insist('BatchPut', { entries });
    const behind = () => served.filter(({ revision = 0 }) => revision <= last);
    await eventually(
      () =>
        `the guests' watches are current: ${behind()
          .map((it) => it.caller.name + JSON.stringify(it.query))
          .join()}`,
      () => behind().length === 0,
    );
  }

  async #beginListing(caller: Caller): Promise<void> {
    const { reply } = await caller.send('List', { prefix: PREFIX, limit: 1 }, [reads(PREFIX)]);
    const { next_cursor: cursor, revision = 0 } = reply ?? {};
    if (cursor) this.#cursors.set(caller, { cursor, revision });
  }

  #readPast(caller: Caller, revision: number): Promise<void> {
    const { dice } = caller;
    const [prefix, key] = [PREFIX, dice.pick(KEYS)];
    const read = async <Name extends OperationName>(
      name: Name,
      request: RequestOf<Name>,
      asked: number | undefined,
      entriesOf?: (reply: ReplyOf<Name>) => readonly WireEntry[] | undefined,
    ): Promise<void> => {
      const { call, reply } = await caller.send(name, request, [reads(prefix)]);
      const versions = reply && entriesOf && versionsOf(entriesOf(reply) ?? [], key);
      this.#reads.push({ call, revision: asked, versions });
    };
    const listing = this.#cursors.get(caller);
    const index = { name: indexOf(prefix)!, prefix, eq: [dice.pick(COLORS)] };
    return dice.pick([
      () => read('Get', { key, revision }, revision, (entry) => [entry]),
      () => read('BatchGet', { keys: KEYS, revision }, revision, ({ results }) => results),
      () => read('History', { key, limit: 100 }, undefined, ({ entries }) => entries),
      () => read('List', { prefix, revision }, revision),
      () => read('List', { prefix, revision, count_only: true }, revision),
      () => read('IndexQuery', { ...index, revision }, revision),
      () => read('Aggregate', { prefix, field: '/amount', revision }, revision),
      () => read('Changes', { prefix, after: String(revision) }, revision),
      async () =>
        listing && read('List', { prefix, limit: 1, cursor: listing.cursor }, listing.revision),
    ])();
  }
}

function versionsOf(entries: readonly WireEntry[], usualKey: string): Version[] {
  return entries
    .filter(({ value }) => value)
    .map(({ key = usualKey, mod_revision: modRevision = 0 }) => ({ key, modRevision }));
}
