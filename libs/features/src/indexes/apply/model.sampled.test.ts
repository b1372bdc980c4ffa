/**
 * Random logs over two replicas. One keeps all history. The other one crashes, loses entries, applies
 * them again, and drops what compaction may drop. On both, each ready index must equal a scan at every
 * readable revision since it became ready, and the sums by which replicas are compared must agree.
 */
import {
  type AppliedEntry,
  type Command,
  decodeResult,
  type IndexQuery,
  isValueRecord,
  keptPairs,
  type Operation,
  type RangeQuery,
  type ReadPoint,
  RejectCode,
  Space,
  STATE_START,
  StateSum,
  type SumPoint,
  type ValueRecord,
} from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8, logIndex, logTimeMs, revision, term } from '@kvstore/std';
import { amount, type Dice, forSeeds, range } from '@kvstore/testing';
import {
  addIndex,
  counted,
  found,
  indexQuery,
  removeIndex,
  stateOf,
} from '../../../../model/state-machine/src/features/indexes.test-support.ts';
import {
  del,
  put,
  TestMachine,
  write,
} from '../../../../model/state-machine/src/machine.test-support.ts';
import {
  hex,
  type MemoryStore,
} from '../../../../model/state-machine/src/keys/memory-store.test-support.ts';
import {
  decodeIdentity,
  identityOf,
  isSameUserKey,
  VERSIONS_START,
} from '../../../../model/state-machine/src/keys/ordered-keys.ts';
import { checkStore } from '../../../../model/state-machine/src/store-check.test-support.ts';

const INDEXES = {
  mail: { fields: ['/mail'], prefix: 'u/', isUnique: true },
  age: { fields: ['tag:team', 'number:/age'], prefix: '', isUnique: false },
  team: { fields: ['tag:team'], prefix: 'u/1', isUnique: false },
  aliases: { fields: ['each:nocase:/aliases'], prefix: 'u/', isUnique: true },
  marks: { fields: ['nocase:tag:team', 'each:number:/marks/*/n'], prefix: '', isUnique: false },
  created: { fields: ['create_revision'], prefix: '', isUnique: false },
  recent: { fields: ['each:nocase:/aliases', 'create_revision'], prefix: 'u/', isUnique: false },
  joined: { fields: ['tag:team', 'create_revision'], prefix: '', isUnique: false },
};
type Name = keyof typeof INDEXES;
const NAMES = Object.keys(INDEXES) as Name[];
const ENTRIES = 100;
/** Padding, so that a few keys fill one step of a build. */
const PADDING = ' '.repeat(60_000);
const UNPADDED_BYTES = 200;

const seen = {
  builds: 0,
  failed: 0,
  taken: 0,
  unreadable: 0,
  compared: 0,
  byCreation: 0,
  repeated: 0,
  compacted: 0,
};

class World {
  readonly steady = new TestMachine();
  shaken: TestMachine;
  readonly #dice: Dice;
  readonly #session: number;
  readonly #leases: number[] = [];
  /** The on-disk state of the crashing (`shaken`) replica, and the entries after it. */
  #durable: MemoryStore;
  #log: AppliedEntry[] = [];
  #nowMs = 1_000_000;
  /** Checksums of versions, which must stay the same for as long as their point can be read. */
  #sums: { readonly at: SumPoint; readonly sum: string }[] = [];

  constructor(dice: Dice) {
    this.#dice = dice;
    this.steady.raise();
    this.#session = this.steady.register(1_000_000_000);
    this.#durable = this.steady.store.clone();
    this.shaken = new TestMachine(this.#durable.clone());
  }

  step(): void {
    const dice = this.#dice;
    this.#apply(dice.oneIn(6) ? undefined : dice.list(5, () => this.#command()));
    if (dice.oneIn(12)) this.#checkpoint();
    if (dice.oneIn(12)) this.#crash();
    const { revision: now, oldest } = this.steady.machine.retained;
    const at = { revision: now, oldest };
    if (dice.oneIn(8)) this.#sums.push({ at, sum: sumOf(this.steady.store, at, VERSIONS_START) });
    this.#check(undefined);
    if (dice.oneIn(30)) this.checkHistory();
  }

  checkHistory(): void {
    const { revision: now, oldest } = this.steady.machine.retained;
    for (let at: number = oldest; at <= now; at++) {
      this.#check({ revision: revision(at), logTime: undefined });
    }
    const present = { revision: now, oldest };
    expect(sumOf(this.shaken.store, present)).toBe(sumOf(this.steady.store, present));
    this.#sums = this.#sums.filter(({ at }) => at.oldest >= oldest);
    for (const { at, sum } of this.#sums) {
      expect(sumOf(this.shaken.store, at, VERSIONS_START)).toBe(sum);
    }
    checkStore(this.steady.store);
  }

  removeIndexes(): void {
    this.#apply(NAMES.map(removeIndex));
    while (this.steady.machine.hasBackgroundWork) this.#apply(undefined);
  }

  #apply(commands: readonly Command[] | undefined): void {
    this.#nowMs += this.#dice.pick([0, 0, 1_000, 20_000]);
    const index = logIndex(this.steady.machine.appliedIndex + 1);
    const batch = commands && {
      session: this.#session,
      batchNo: index,
      doneBelow: index,
      commands,
    };
    const stamp = logTimeMs(this.#nowMs);
    const entry = { index, term: term(1), opening: false, stamp, batches: batch ? [batch] : [] };
    const result = this.steady.machine.apply(entry);
    expect(this.shaken.machine.apply(entry).encoded).toEqual(result.encoded);
    this.#log.push(entry);
    for (const outcome of result.outcomes.flatMap((each) =>
      'outcomes' in each ? each.outcomes : [],
    )) {
      if (outcome.kind === 'leased') this.#leases.push(outcome.lease);
      if (outcome.kind !== 'rejected') continue;
      if (outcome.code === RejectCode.uniqueViolation) seen.taken += 1;
      if (outcome.code === RejectCode.notIndexable) seen.unreadable += 1;
    }
  }

  /** Compacts the shaken replica, and makes it durable. */
  #checkpoint(): void {
    const store = this.shaken.store.clone();
    const kept = new Set(Array.from(keptPairs(store), ({ key }) => hex(key)));
    const dropped = store.pairs().filter(({ key }) => !kept.has(hex(key)));
    for (const { key } of dropped) store.delete(key);
    seen.compacted += dropped.length;
    [this.#durable, this.#log] = [store, []];
    this.#crash();
  }

  #crash(): void {
    this.shaken = new TestMachine(this.#durable.clone());
    for (const entry of this.#log) this.shaken.machine.apply(entry);
  }

  #check(at: ReadPoint | undefined): void {
    const dice = this.#dice;
    let all: readonly Scanned[] | undefined;
    for (const name of NAMES) {
      const state = stateOf(this.shaken, name);
      if (at === undefined && state?.phase === 'building') seen.builds += 1;
      if (at === undefined && state?.phase === 'failed') seen.failed += 1;
      if (state?.phase !== 'ready' || state.readyAt > (at?.revision ?? Infinity)) continue;
      const rows = rowsOf(name, (all ??= scan(this.steady, at)));
      const keys = keysOf(rows, false);
      if (at?.revision === this.steady.machine.revision) {
        const covered = all.filter(({ key }) => key.startsWith(INDEXES[name].prefix));
        expect([state.rows, state.leftOut]).toEqual([keys.length, covered.length - keys.length]);
      }
      if (INDEXES[name].isUnique) {
        expect(new Set(rows.map(({ text }) => text)).size).toBe(rows.length);
      }
      const query = indexQuery(name, { at, keysOnly: true });
      expect(found(this.steady, query)).toEqual(keys);
      this.#checkPaged(query, rows);
      if (name === 'created') seen.byCreation += keys.length;
      seen.compared += keys.length;
      seen.repeated += rows.length - keys.length;
      if (name !== 'age' && name !== 'marks' && name !== 'joined') continue;
      const anyRevision = () => dice.below(this.steady.machine.revision + 2);
      const [from, to] =
        name === 'joined'
          ? [anyRevision(), anyRevision()]
          : [dice.below(12) - 6, dice.below(12) - 3];
      const bounds = { equal: [name === 'marks' ? 'A' : 'a'], from: `${from}`, to: `${to}.0` };
      const within = rows.filter(
        ({ text, number }) => text === 'a' && number >= from && number < to,
      );
      this.#checkPaged({ ...query, ...bounds }, within);
    }
  }

  #checkPaged(whole: IndexQuery, rows: readonly ModelRow[]): void {
    const dice = this.#dice;
    const [reverse, limit] = [dice.oneIn(2), 1 + dice.below(9)];
    const prefix = dice.pick(['', '', 'u', 'u/1', 'v']);
    const query = {
      ...whole,
      reverse,
      limit,
      prefix: prefix === '' ? undefined : encodeUtf8(prefix),
    };
    const keys = keysOf(rows, reverse).filter((key) => key.startsWith(prefix));
    expect(found(this.shaken, query, dice.oneIn(2))).toEqual(keys);
    if (dice.oneIn(4)) expect(counted(this.shaken, query)).toBe(keys.length);
  }

  #key(): string {
    return `${this.#dice.pick(['u/', 'u/', 'v\0'])}${this.#dice.below(20)}`;
  }

  #put() {
    const dice = this.#dice;
    const value = {
      mail: dice.oneIn(8) ? null : `m${dice.below(60)}`,
      age: dice.oneIn(8) ? undefined : (dice.below(24) - 12) / 2,
      aliases: dice.list(3, () =>
        dice.oneIn(8) ? null : `${dice.pick(['ä', 'Ä'])}${dice.below(200)}`,
      ),
      marks: dice.oneIn(8)
        ? undefined
        : dice.list(5, () => (dice.oneIn(8) ? {} : { n: dice.below(12) - 6 })),
    };
    const padding = dice.pick(['', '', '', PADDING, PADDING.slice(0, 1_965)]);
    const lease = dice.oneIn(6) ? this.#leases.at(-1) : undefined;
    return put(this.#key(), dice.oneIn(40) ? 'no JSON' : JSON.stringify(value) + padding, {
      tags: dice.pick([[], ...['a', 'a', 'A', 'ab'].map((value) => [{ name: 'team', value }])]),
      ttlMs: lease === undefined && dice.oneIn(4) ? dice.pick([1_000, 30_000]) : undefined,
      lease,
    });
  }

  #operation(): Operation {
    const key = encodeUtf8(this.#key());
    const others = [{ kind: 'delete', key } as const, { kind: 'get', key } as const];
    return this.#dice.oneIn(3) ? this.#dice.pick(others) : this.#put();
  }

  #command(): Command {
    const dice = this.#dice;
    if (dice.oneIn(2)) return this.#put();
    const [key, name] = [this.#key(), dice.pick(NAMES)];
    const success = dice.list(4, () => this.#operation());
    const transaction = {
      kind: 'transaction',
      ...write,
      compares: [],
      success,
      failure: [],
    } as const;
    const adding = addIndex(name, INDEXES[name].fields, INDEXES[name]);
    const [from, to] = [encodeUtf8(key), encodeUtf8(`${key}9`)];
    const oldest = revision(Math.max(1, this.steady.machine.revision - dice.below(30)));
    return dice.pick<Command>([
      transaction,
      transaction,
      transaction,
      del(key),
      adding,
      adding,
      dice.oneIn(3) ? removeIndex(name) : adding,
      { kind: 'delete-range', ...write, from, to, notAfter: undefined },
      { ...del(key), kind: 'set-ttl', ttlMs: dice.pick([undefined, 1_000]) },
      { kind: 'lease-grant', ...write, ttlMs: 40_000 },
      { kind: 'lease-revoke', ...write, lease: this.#leases.at(-1 - dice.below(2)) ?? 1 },
      { kind: 'compact', ...write, revision: oldest },
    ]);
  }
}

interface Scanned {
  readonly key: string;
  readonly team: string | undefined;
  readonly createRevision: number;
  readonly json: {
    readonly mail?: string | null;
    readonly age?: number;
    readonly aliases?: readonly (string | null)[];
    readonly marks?: readonly { readonly n?: number }[];
  };
}

function scan({ machine }: TestMachine, at: ReadPoint | undefined): readonly Scanned[] {
  const all: Scanned[] = [];
  for (let query: RangeQuery | undefined = range({ at }); query !== undefined;) {
    const bytes = machine.query(query, () => false);
    const page = decodeResult<RangeQuery>('range', bytes);
    if ('kind' in page) throw new Error(page.kind);
    for (const { key, record } of page.entries) {
      const { value, tags, createRevision } = record as ValueRecord;
      const text = decodeUtf8(value.subarray(0, UNPADDED_BYTES));
      const json = text.startsWith('{') ? (JSON.parse(text) as Scanned['json']) : {};
      all.push({ key: decodeUtf8(key), team: tags[0]?.value, createRevision, json });
    }
    query = page.resumeAt && range({ at: page.at, resumeAt: page.resumeAt });
  }
  return all;
}

interface ModelRow {
  readonly key: string;
  readonly text: string;
  readonly number: number;
}

type Fields = readonly [text: string | null | undefined, number: number | undefined];

const FIELDS_OF: Record<Name, (scanned: Scanned) => readonly Fields[]> = {
  mail: ({ json }) => [[json.mail, 0]],
  age: ({ team, json }) => [[team, json.age]],
  team: ({ team }) => [[team, 0]],
  aliases: ({ json }) =>
    Array.from(new Set(json.aliases?.map((alias) => alias?.toLowerCase())), (text) => [text, 0]),
  marks: ({ team, json }) => json.marks?.map(({ n }) => [team?.toLowerCase(), n]) ?? [],
  created: ({ createRevision }) => [['', createRevision]],
  recent: (scanned) => FIELDS_OF.aliases(scanned).map(([text]) => [text, scanned.createRevision]),
  joined: ({ team, createRevision }) => [[team, createRevision]],
};

/** The rows that the index must have, in index order. */
function rowsOf(name: Name, all: readonly Scanned[]): ModelRow[] {
  return all
    .filter(({ key }) => key.startsWith(INDEXES[name].prefix))
    .flatMap((scanned) =>
      FIELDS_OF[name](scanned).flatMap(([text, number]) =>
        typeof text === 'string' && number !== undefined ? { key: scanned.key, text, number } : [],
      ),
    )
    .toSorted((a, b) => (a.text === b.text ? a.number - b.number : a.text < b.text ? -1 : 1));
}

/** Each key comes once, at its first row. */
function keysOf(rows: readonly ModelRow[], reverse: boolean): string[] {
  return [...new Set((reverse ? rows.toReversed() : rows).map(({ key }) => key))];
}

function sumOf(store: MemoryStore, at: SumPoint, first = STATE_START): string {
  const sums: number[] = [];
  for (let from: Uint8Array | undefined = first; from !== undefined;) {
    const sum: StateSum = new StateSum(store, from, at, { pairs: Infinity, bytes: Infinity });
    sum.run(() => false);
    sums.push(sum.pairs, sum.hash);
    from = sum.nextSliceStart;
  }
  return sums.join();
}

function liveRows(store: MemoryStore): number {
  const versions = store.pairs().filter(({ key }) => key[0] === Space.versions);
  return versions.filter(({ key, value }, n) => {
    const isNewest = n === 0 || !isSameUserKey(key, versions[n - 1]?.key as Uint8Array);
    return (
      isNewest && /^~./.test(decodeIdentity(identityOf(key)).namespace) && isValueRecord(value)
    );
  }).length;
}

test('an index equals a scan at every readable revision, on every replica', async () => {
  await forSeeds(amount(1, 25), (dice) => {
    const world = new World(dice);
    for (let entry = 0; entry < ENTRIES; entry++) world.step();
    world.checkHistory();
    world.removeIndexes();
    world.checkHistory();
    expect(liveRows(world.steady.store)).toBe(0);
  });
  expect(Object.entries(seen).filter(([, count]) => count === 0)).toEqual([]);
}, 170_000);
