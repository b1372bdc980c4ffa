import {
  type Command,
  decodeRecord,
  type FolderUsage,
  type KeyValue,
  type Operation,
  type Outcome,
  readLiveVersion,
  RejectCode,
  Space,
  System,
} from '@kvstore/state-machine';
import { compareBytes, decodeUtf8, encodeUtf8, revision, type SeededRandom } from '@kvstore/std';
import { amount, forSeeds } from '@kvstore/testing';
import {
  definitionsOf,
  folderQuota,
  quota,
} from '../../../../model/state-machine/src/features/definitions.test-support.ts';
import {
  del,
  put,
  putUpload,
  TestMachine,
  write,
} from '../../../../model/state-machine/src/machine.test-support.ts';
import { nested, putOf } from '../../../../model/state-machine/src/nested/nested.test-support.ts';
import {
  decodeIdentity,
  identityOf,
  isSameUserKey,
} from '../../../../model/state-machine/src/keys/ordered-keys.ts';
import { decodeUpload } from '../../../../model/state-machine/src/uploads/upload-table.ts';
import { FolderQuotaTable } from './folders/folder-quota-table.ts';
import { QuotaTable } from './quota-table.ts';
import { decodeQuota, type Quota } from './quota.ts';

const EXCEEDED = { kind: 'rejected', code: RejectCode.quotaExceeded };
const key = encodeUtf8;

function transaction(...success: readonly Operation[]): Command {
  return { kind: 'transaction', ...write, compares: [], success, failure: [] };
}

function begin(name: string, bytes = 0): Command {
  return { kind: 'upload-begin', ...write, key: key(name), conditions: [], bytes };
}

function chunk(upload: number, n: number, length: number): Command {
  return { kind: 'upload-chunk', ...write, upload, n, bytes: new Uint8Array(length) };
}

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});

test('above its quota a namespace can be changed in every way that does not grow it', () => {
  machine.run([put('a', '12345'), put('b', '12345'), put('c', '1'), quota({ keys: 1, bytes: 3 })]);
  const compares = [{ key: key('a'), target: 'exists', relation: 'equal', operand: 1 }] as const;
  expect(
    machine.run([
      put('d', ''),
      put('c', '12'),
      put('c', '2'),
      transaction({ kind: 'delete', key: key('b') }, put('d', '1234')),
      { ...transaction({ kind: 'delete', key: key('a') }), compares } as Command,
      del('c'),
      put('d', '12345', { namespace: 'other' }),
    ]),
  ).toMatchObject([
    { ...EXCEEDED, detail: expect.stringMatching(/default uses 3 of the 1 keys .* needs 1 more/) },
    EXCEEDED,
    { kind: 'put' },
    { succeeded: true },
    { succeeded: true },
    { existed: true },
    { kind: 'put' },
  ]);
  expect(machine.machine.table(QuotaTable).all).toMatchObject([{ keys: 1, bytes: 5 }]);
});

test('an idempotency key does not remember a refusal, but does remember a success', () => {
  const once = put('a', '1', { idempotencyKey: 'once' });
  const commands = [quota({ keys: 0 }), once, quota({ keys: 1 }), once, quota({ keys: 0 }), once];
  const written = { kind: 'put', revision: 1 };
  expect(machine.run(commands)).toMatchObject([{}, EXCEEDED, {}, written, {}, written]);
});

test('chunks count as they arrive, except for the size of the value that they replace', () => {
  machine.run([put('k', '1234'), quota({ bytes: 8 })]);
  expect(machine.run([begin('k', 8), begin('new', 1)])).toMatchObject([EXCEEDED, EXCEEDED]);
  const upload = machine.upload(['1234', '567']);
  expect(machine.machine.table(QuotaTable).all).toMatchObject([{ bytes: 5, uploadBytes: 3 }]);
  expect(
    machine.run([
      chunk(upload, 2, 1),
      put('b', ''),
      putUpload('k', { upload, count: 2, bytes: 7 }),
    ]),
  ).toMatchObject([EXCEEDED, EXCEEDED, { kind: 'put' }]);
  machine.putChunks('k', ['1234567']);
  expect(machine.machine.table(QuotaTable).all).toMatchObject([{ bytes: 8, uploadBytes: 0 }]);
});

test('a large namespace is counted by clock entries, and nothing is refused until then', () => {
  machine.run(Array.from({ length: 2_500 }, (_, n) => put(`k${1_000 + n}`, '')));
  const outcomes = machine.run([quota({ keys: 1 }), put('a', '')], { stamp: 1_000 });
  expect(outcomes).toMatchObject([{}, { kind: 'put' }]);
  for (let step = 0; step < 2; step++) {
    expect(machine.machine).toMatchObject({ hasBackgroundWork: true, nextDue: 1_000 });
    machine.clock(1_000);
  }
  expect(machine.machine.hasBackgroundWork).toBe(false);
  expect(machine.machine.table(QuotaTable).all).toMatchObject([{ keys: 2_501, isCounting: false }]);
  expect(machine.run([put('b', '')])).toMatchObject([EXCEEDED]);
});

/** The usage of a namespace, recounted without the quota's own counters. */
function recount({ store }: TestMachine, namespace: string) {
  const used = { keys: 0, bytes: 0, uploadBytes: 0 };
  let newest: Uint8Array | undefined;
  for (const pair of store.pairs()) {
    if (pair.key[0] === Space.system && pair.key[1] === System.upload && pair.key.length > 2) {
      const { namespace: of, bytes, replaces = 0 } = decodeUpload(0, pair.value);
      if (of === namespace) used.uploadBytes += Math.max(0, bytes - replaces);
    }
    if (pair.key[0] !== Space.versions || (newest && isSameUserKey(newest, pair.key))) continue;
    newest = pair.key;
    const [id, version] = [decodeIdentity(identityOf(pair.key)), readLiveVersion(pair.value)];
    if (id.namespace !== namespace || version === undefined) continue;
    used.keys += 1;
    used.bytes += id.key.length + version.valueLength;
  }
  return used;
}

/** Turns `k1250x` into `k/12/5/0x`, and `n1` into `k/n1`, which lies directly below a prefix. */
function inFolder(name: string): string {
  return name.replace(/^k(..)(.)/, 'k/$1/$2/').replace(/^n/, 'k/n');
}

/** Commands of every kind that adds or removes data. Their keys lie on both sides of a cursor. */
class Workload {
  readonly #random: SeededRandom;
  readonly #hasFolders: boolean;
  readonly #leases = [1];
  readonly #uploads = [{ upload: 1, count: 0, bytes: 0 }];

  constructor(random: SeededRandom, { hasFolders = false } = {}) {
    this.#random = random;
    this.#hasFolders = hasFolders;
  }

  next(used: Pick<Quota, 'keys' | 'bytes'>): Command {
    const below = (bound: number): number => this.#random.below(bound);
    const pick = <T>(...values: readonly T[]): T => values[below(values.length)] as T;
    const keyOf = (text: string): string => (this.#hasFolders ? inFolder(text) : text);
    const name = (): string => keyOf(`k${1_000 + 50 * below(28)}${pick('', '', '\0', 'x')}`);
    const value = (): string => pick('', '9', '99', 'x'.repeat(below(60)));
    const lease = pick(...this.#leases.slice(-2));
    const upload = pick(...this.#uploads.slice(-2));
    const [a, b, c] = [`${name()}a`, name(), keyOf(`n${below(3)}`)];
    const makers: readonly (() => Command)[] = [
      () => put(name(), value(), { idempotencyKey: pick(undefined, `once-${below(1e6)}`) }),
      () => put(name(), value(), { ttlMs: 1 + below(5_000) }),
      () => put(name(), value(), { lease }),
      () => put(name(), value(), { namespace: 'other' }),
      () => del(name()),
      () => ({ ...del(name()), kind: 'set-ttl', ttlMs: pick(undefined, 1_000) }),
      () => transaction(put(a, value()), del(b), { kind: 'get', key: key(a) }),
      () => transaction({ kind: 'add', key: key(c), by: below(2_000) - 1_000 }, del(b)),
      () => {
        const range = {
          from: key(b),
          to: key(`${b.slice(0, b.lastIndexOf('0'))}3`),
          notAfter: undefined,
        };
        return { kind: 'delete-range', ...write, ...range };
      },
      () => ({ kind: 'lease-grant', ...write, ttlMs: 1_000 + below(20_000) }),
      () => pick<Command>({ kind: 'lease-revoke', ...write, lease }, begin(name())),
      () => begin(name()),
      () => chunk(upload.upload, upload.count, 1 + below(30)),
      () => chunk(upload.upload, upload.count, 1 + below(30)),
      () => putUpload(name(), upload),
      () =>
        pick<Command>(
          { kind: 'upload-discard', ...write, upload: upload.upload },
          { kind: 'compact', ...write, revision: revision(1 + below(1_500)) },
          quota({ keys: 3 }, 'other'),
          quota(undefined, pick('default', 'other')),
        ),
      () => quota({ keys: used.keys + below(4) - 1, bytes: used.bytes + below(80) - 10 }),
    ];
    const inFolders: readonly (() => Command)[] = [
      () => put(name(), value(), { tags: [{ name: 'tag', value: 'ä'.repeat(below(20)) }] }),
      () =>
        nested([
          putOf(a, value()),
          { kind: 'delete', key: key(`${b}\0`), end: key(`${b}y`), withPrevious: false },
        ]),
    ];
    return pick(...makers, ...(this.#hasFolders ? inFolders : []))();
  }

  saw(outcome: Outcome | undefined): void {
    if (outcome?.kind === 'leased') this.#leases.push(outcome.lease);
    if (outcome?.kind !== 'upload') return;
    const { upload, chunks: count, bytes } = outcome;
    const known = this.#uploads.findIndex((each) => each.upload === upload);
    this.#uploads[known < 0 ? this.#uploads.length : known] = { upload, count, bytes };
  }
}

test('after random commands, restarts and counting steps, the usage is that of a recount', async () => {
  const seen = { counting: 0, compared: 0, refused: 0 };
  const filled = new TestMachine();
  filled.raise();
  filled.run(Array.from({ length: 1_400 }, (_, n) => put(`k${1_000 + n}`, '7')));
  await forSeeds(amount(1, 15), (random) => {
    const workload = new Workload(random);
    const restarted = new TestMachine(filled.store.clone());
    const steady = new TestMachine(filled.store.clone());
    let stamp = 1_000;
    for (let step = 0; step < 200; step++) {
      if (random.below(5) === 0) restarted.restart();
      if (random.below(8) === 0) {
        stamp += random.below(20) === 0 ? 3_600_000 : random.below(3_000);
        for (const each of [restarted, steady]) each.clock(stamp);
      }
      const before = recount(restarted, 'default');
      const present = restarted.machine
        .table(QuotaTable)
        .all.find((each) => each.namespace === 'default');
      if (present?.isCounting === true) seen.counting += 1;
      const enforced = present?.isCounting === false ? present : undefined;
      if (enforced !== undefined) expect(enforced).toMatchObject(before);
      const command = workload.next(before);
      const [outcome] = restarted.run([command]);
      expect(steady.run([command])).toEqual([outcome]);
      workload.saw(outcome);
      const stored = definitionsOf(restarted, ['quota']).definitions.map(decodeQuota);
      expect(new Set(stored)).toEqual(new Set(restarted.machine.table(QuotaTable).all));
      const other = stored.find((each) => each.namespace === 'other' && !each.isCounting);
      if (other !== undefined && step % 10 === 0) {
        expect(other).toMatchObject(recount(restarted, 'other'));
      }
      if (enforced === undefined || !('namespace' in command)) continue;
      if (command.namespace !== 'default' || command.kind === 'change-definition') continue;
      seen.compared += 1;
      const isRefused = outcome?.kind === 'rejected' && outcome.code === EXCEEDED.code;
      if (!isRefused) {
        expect(growsBeyond(enforced, recount(restarted, 'default'))).toBe(false);
      } else if (command.kind !== 'upload-begin') {
        // Without the limits, the same commands would have exceeded them.
        const unlimited = new TestMachine(restarted.store.clone());
        unlimited.run([quota({}), command]);
        expect(growsBeyond(enforced, recount(unlimited, 'default'))).toBe(true);
        seen.refused += 1;
      }
    }
    const [ours, theirs] = [restarted, steady].map(({ store }) => store.pairs());
    const differing = ours?.filter(
      ({ value }, n) => compareBytes(value, theirs?.[n]?.value ?? key('missing')) !== 0,
    );
    expect(differing).toEqual([]);
  });
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(3);
});

function growsBeyond(
  before: Omit<Quota, 'namespace' | 'isCounting'>,
  after: ReturnType<typeof recount>,
): boolean {
  const { keys = Infinity, bytes = Infinity } = before.limits;
  const total = after.bytes + after.uploadBytes;
  const hasMoreBytes = after.bytes > before.bytes || total > before.bytes + before.uploadBytes;
  return (after.keys > before.keys && after.keys > keys) || (hasMoreBytes && total > bytes);
}

const PREFIXES = ['k/', 'k/12/'];

/** The usage of each folder below a prefix, recounted without the quota's own counters. */
function recountFolders({ store }: TestMachine, prefix: string): Map<string, FolderUsage> {
  const used = new Map<string, FolderUsage>();
  const folderPattern = new RegExp(`^${prefix}[^/]*/?`);
  const add = (name: string, change: Partial<FolderUsage>): void => {
    const folder = folderPattern.exec(name)?.[0];
    if (folder === undefined) return;
    const { keys = 0, bytes = 0, uploadBytes = 0 } = used.get(folder) ?? {};
    used.set(folder, {
      keys: keys + (change.keys ?? 0),
      bytes: bytes + (change.bytes ?? 0),
      uploadBytes: uploadBytes + (change.uploadBytes ?? 0),
    });
  };
  let newest: Uint8Array | undefined;
  for (const pair of store.pairs()) {
    if (pair.key[0] === Space.system && pair.key[1] === System.upload && pair.key.length > 2) {
      const { key: name, bytes, replaces = 0 } = decodeUpload(0, pair.value);
      if (name !== undefined && bytes > replaces)
        add(decodeUtf8(name), { uploadBytes: bytes - replaces });
    }
    if (pair.key[0] !== Space.versions || (newest && isSameUserKey(newest, pair.key))) continue;
    newest = pair.key;
    const live = liveKeys.getOrInsertComputed(pair, liveKeyOf);
    if (live !== undefined) add(live.name, { keys: 1, bytes: live.bytes });
  }
  return used;
}

/** A stored pair never changes, so it is decoded only once. */
const liveKeys = new WeakMap<KeyValue, ReturnType<typeof liveKeyOf>>();

function liveKeyOf(pair: KeyValue) {
  const [id, record] = [decodeIdentity(identityOf(pair.key)), decodeRecord(pair.value)];
  if (id.namespace !== 'default' || record.kind !== 'value') return undefined;
  const tags = key(record.tags.map(({ name, value }) => name + value).join(''));
  const valueLength = record.chunks?.bytes ?? record.value.length;
  return { name: decodeUtf8(id.key), bytes: id.key.length + valueLength + tags.length };
}

test('after random commands, the usage of each folder is that of a recount, and no write has exceeded a limit', async () => {
  const seen = { counting: 0, dropping: 0, uploading: 0, compared: 0, refused: 0 };
  const filled = new TestMachine();
  filled.raise();
  filled.run(Array.from({ length: 1_400 }, (_, n) => put(inFolder(`k${1_000 + n}`), '7')));
  await forSeeds(amount(1, 8), (random) => {
    const workload = new Workload(random, { hasFolders: true });
    const restarted = new TestMachine(filled.store.clone());
    const steady = new TestMachine(filled.store.clone());
    const table = () => restarted.machine.table(FolderQuotaTable);
    const changeQuota = (): Command => {
      const prefix = PREFIXES[random.below(2)] as string;
      if (random.below(4) === 0) return folderQuota(prefix);
      // These limits are near what the folders hold at first.
      const keys = prefix === 'k/' ? 100 : 10;
      return folderQuota(prefix, {
        keys: keys + random.below(3),
        bytes: 9 * keys + random.below(150),
      });
    };
    const enforced = () =>
      table()
        .inNamespace('default')
        .filter(({ cursor }) => cursor === undefined)
        .map(({ prefix, limits }) => ({ prefix, limits, used: recountFolders(restarted, prefix) }));
    let stamp = 1_000;
    for (let step = 0; step < 250; step++) {
      if (random.below(5) === 0) restarted.restart();
      if (random.below(8) === 0) {
        stamp += random.below(40) === 0 ? 3_600_000 : random.below(3_000);
        for (const each of [restarted, steady]) each.clock(stamp);
      }
      const before = enforced();
      seen.counting += Number(table().nextToCount !== undefined);
      seen.dropping += Number(table().counters.isDropping);
      for (const { prefix, used } of before) {
        const stored = [...used.keys()].map((each) =>
          table().usageOf('default', prefix, key(each)),
        );
        expect(stored).toEqual([...used.values()]);
        seen.uploading += Number(stored.some(({ uploadBytes }) => uploadBytes > 0));
      }
      if (before.length === table().inNamespace('default').length && !table().counters.isDropping) {
        const counters = restarted.store
          .pairs()
          .filter(
            ({ key: [space, kind] }) => space === Space.system && kind === System.folderUsage,
          );
        expect(counters).toHaveLength(before.reduce((sum, { used }) => sum + used.size, 0));
      }
      const command =
        random.below(12) === 0 ? changeQuota() : workload.next({ keys: 1e4, bytes: 1e6 });
      const [outcome] = restarted.run([command]);
      expect(steady.run([command])).toEqual([outcome]);
      workload.saw(outcome);
      if (before.length === 0 || command.kind === 'change-definition') continue;
      const exceedsIn = (store: TestMachine): boolean =>
        before.some(({ prefix, limits, used }) =>
          [...recountFolders(store, prefix)].some(([folder, after]) =>
            growsBeyond({ limits, keys: 0, bytes: 0, uploadBytes: 0, ...used.get(folder) }, after),
          ),
        );
      seen.compared += 1;
      if (outcome?.kind !== 'rejected' || outcome.code !== RejectCode.folderQuotaExceeded) {
        expect(exceedsIn(restarted)).toBe(false);
      } else if (
        command.kind !== 'upload-begin' &&
        before.length === table().inNamespace('default').length
      ) {
        // Without the limits, the same command would have exceeded them.
        const unlimited = new TestMachine(restarted.store.clone());
        unlimited.run([...before.map(({ prefix }) => folderQuota(prefix, {})), command]);
        expect(exceedsIn(unlimited)).toBe(true);
        seen.refused += 1;
      }
    }
    expect(restarted.store.pairs()).toEqual(steady.store.pairs());
  });
  expect(Object.entries(seen).filter(([, count]) => count === 0)).toEqual([]);
}, 170_000);
