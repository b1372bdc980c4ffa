/**
 * Random nested transactions, wide leases and marks, together with keys with a time to live, a
 * quota and a unique index. The model is a map that is copied for each transaction, and dropped if
 * the copy breaks a rule.
 */
import { QuotaTable } from '@kvstore/features/quotas/apply';
import { assert, decodeUtf8, encodeUtf8, revision, SeededRandom } from '@kvstore/std';
import { amount, range } from '@kvstore/testing';
import { quota } from '../features/definitions.test-support.ts';
import { addIndex, found, indexQuery, settle } from '../features/indexes.test-support.ts';
import { put, write } from '../machine.test-support.ts';
import { type Outcome, RejectCode } from '../outcomes/outcome.ts';
import type { ReadPoint } from '../queries/read-point.ts';
import { checkStore } from '../store-check.test-support.ts';
import { wideLeaseId } from '../leases/wide-ids.ts';
import type { Branch, Leaf, NestedOperation, Span, SpanCompare } from './branch.ts';
import { deleteOf, nested, putOf, span, WireMachine } from './nested.test-support.ts';

/** The unique index covers the keys that start with `u`. */
const KEYS = ['a', 'a\0', 'b', 'c', 'd', 'u1', 'u2', 'u3'];
const VALUES = ['{"n":1}', '{"n":2}', '{"n":3}', '{"n":4, "more":0}'];
const CHOSEN = [5n, -1n, 2n ** 63n - 1n];
const QUOTA_KEYS = 6;
const SEEDS = process.env['SEED']
  ? [Number(process.env['SEED'])]
  : Array.from({ length: amount(6, 400) }, (_, n) => n + 1);

interface Entry {
  readonly value: string;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly lease: bigint;
  readonly expiresAt: number | undefined;
}

class Model {
  keys = new Map<string, Entry>();
  readonly leases = new Map<bigint, { readonly ttlMs: number; readonly endsAt: number }>();
  revision = 0;
  mark = -1;

  within({ key, end }: Span, keys: Iterable<string>): string[] {
    const [from, to] = [decodeUtf8(key), end && decodeUtf8(end)];
    const has = (each: string) =>
      to === undefined ? each === from : each >= from && (to === '' || each < to);
    return [...keys].filter(has);
  }

  holds(compare: SpanCompare): boolean {
    const entries = this.within(compare, this.keys.keys()).map((key) => this.keys.get(key));
    return (entries.length === 0 ? [undefined] : entries).every((entry) => {
      if (compare.target === 'value' && entry === undefined) return false;
      const {
        value = '',
        version = 0,
        createRevision = 0,
        modRevision = 0,
        lease = 0n,
      } = entry ?? {};
      const has = {
        value,
        version,
        lease,
        'create-revision': createRevision,
        'mod-revision': modRevision,
      }[compare.target];
      const operand = compare.target === 'value' ? decodeUtf8(compare.operand) : compare.operand;
      return {
        equal: has === operand,
        'not-equal': has !== operand,
        less: has < operand,
        greater: has > operand,
      }[compare.relation];
    });
  }

  pathOf(branch: Branch, branches: boolean[]): Leaf[] {
    const succeeded = branch.compares.every((compare) => this.holds(compare));
    branches.push(succeeded);
    const list = succeeded ? branch.success : branch.failure;
    return list.flatMap((each) => (each.kind === 'branch' ? this.pathOf(each, branches) : [each]));
  }

  refusalOf(path: readonly Leaf[]): RejectCode | undefined {
    const puts = path.filter((leaf) => leaf.kind === 'put');
    const keys = puts.map(({ key }) => decodeUtf8(key));
    const isDeleted = path.some(
      (leaf) => leaf.kind === 'delete' && this.within(leaf, keys).length > 0,
    );
    if (isDeleted || new Set(keys).size < keys.length) return RejectCode.duplicateKey;
    for (const { key, keepsValue, keepsLease, lease } of puts) {
      if ((keepsValue || keepsLease) && !this.keys.has(decodeUtf8(key)))
        return RejectCode.keyNotFound;
      if (lease !== 0n && !this.leases.has(lease)) return RejectCode.leaseNotFound;
    }
    for (const leaf of path) {
      if (leaf.kind !== 'range' || leaf.revision === 0) continue;
      if (leaf.revision > this.revision) return RejectCode.futureRevision;
      if (leaf.revision < this.mark) return RejectCode.revisionCompacted;
    }
    return undefined;
  }

  transact(root: Branch, uploaded: ReadonlyMap<number, string>): object {
    const branches: boolean[] = [];
    const path = this.pathOf(root, branches);
    const code = this.refusalOf(path);
    if (code !== undefined) return { kind: 'rejected', code };
    const [keys, modRevision, deleted] = [new Map(this.keys), this.revision + 1, [] as number[]];
    for (const leaf of path) {
      if (leaf.kind === 'delete')
        deleted.push(this.within(leaf, keys.keys()).filter((key) => keys.delete(key)).length);
      if (leaf.kind !== 'put') continue;
      const before = keys.get(decodeUtf8(leaf.key));
      const given = uploaded.get(leaf.uploaded?.chunks.upload ?? 0) ?? decodeUtf8(leaf.value);
      keys.set(decodeUtf8(leaf.key), {
        value: leaf.keepsValue ? (before?.value ?? '') : given,
        version: (before?.version ?? 0) + 1,
        createRevision: before?.createRevision ?? modRevision,
        modRevision,
        lease: leaf.keepsLease ? (before?.lease ?? 0n) : leaf.lease,
        expiresAt: leaf.keepsLease ? before?.expiresAt : undefined,
      });
    }
    const terms = [...keys].filter(([key]) => key.startsWith('u')).map(([, { value }]) => value);
    if (new Set(terms).size < terms.length)
      return { kind: 'rejected', code: RejectCode.uniqueViolation };
    if (keys.size > QUOTA_KEYS) return { kind: 'rejected', code: RejectCode.quotaExceeded };
    const before = { revision: this.revision };
    if (path.some(({ kind }) => kind === 'put') || deleted.some((count) => count > 0))
      this.revision += 1;
    this.keys = keys;
    return { kind: 'nested', before, revision: this.revision, branches, deleted };
  }

  endLease(id: bigint): number {
    this.leases.delete(id);
    const members = [...this.keys].filter(
      ([key, { lease }]) => lease === id && this.keys.delete(key),
    );
    if (members.length > 0) this.revision += 1;
    return members.length;
  }

  timeIs(now: number): void {
    for (const [id, { endsAt }] of this.leases) if (endsAt <= now) this.endLease(id);
    for (const [key, { expiresAt = Infinity }] of this.keys) {
      if (expiresAt <= now && this.keys.delete(key)) this.revision += 1;
    }
  }
}

function stateOf(machine: WireMachine, at?: ReadPoint): ReadonlyMap<string, Entry> {
  const [whole, bare] = (['entries', 'attributes'] as const).map((give) => {
    const result = machine.ask(range({ give, at }));
    assert('entries' in result, 'the point cannot be read');
    return result.entries.map(({ key, record }) => {
      assert(record !== undefined, 'an entry without its record');
      const { version, createRevision, modRevision, expiresAt } = record;
      const [value, lease] = [decodeUtf8(record.value), wideLeaseId(record)];
      return [
        decodeUtf8(key),
        { value, version, createRevision, modRevision, lease, expiresAt },
      ] as const;
    });
  });
  expect(bare).toEqual(whole?.map(([key, entry]) => [key, { ...entry, value: '' }]));
  return new Map(whole);
}

test.each(SEEDS)('nested transactions do what the model does, seed %i', (seed) => {
  const random = new SeededRandom(seed);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const rarely = (times: number): boolean => random.below(times) === 0;
  const [machine, model] = [new WireMachine(), new Model()];
  machine.run([
    quota({ keys: QUOTA_KEYS }),
    addIndex('n', ['number:/n'], { prefix: 'u', isUnique: true }),
  ]);
  settle(machine);
  model.revision = machine.machine.revision;
  const uploaded = new Map<number, string>();

  const someLease = (): bigint =>
    pick([...model.leases.keys(), ...model.leases.keys(), pick(CHOSEN)]);
  const someRevision = (): number => Math.max(1, model.revision + 1 - random.below(12));
  const someSpan = (): Span =>
    span(pick(KEYS), pick([undefined, undefined, '', pick(KEYS), pick(KEYS)]));
  const compare = (): SpanCompare => ({
    ...someSpan(),
    relation: pick(['equal', 'not-equal', 'less', 'greater'] as const),
    ...pick([
      { target: 'version', operand: random.below(4) - 1 },
      {
        target: pick(['create-revision', 'mod-revision'] as const),
        operand: pick([0, someRevision()]),
      },
      { target: 'lease', operand: pick([0n, someLease()]) },
      { target: 'value', operand: encodeUtf8(pick(VALUES)) },
    ] as const),
  });
  const operation = (depth: number): NestedOperation => {
    if (depth < 3 && rarely(5)) return { kind: 'branch', ...branch(depth + 1) };
    if (rarely(8))
      return {
        kind: 'range',
        ...someSpan(),
        revision: pick([0, someRevision()]),
        withValues: true,
      };
    if (rarely(5)) return { ...deleteOf(''), ...someSpan() };
    const [key, value, keepsValue, keepsLease] = [pick(KEYS), pick(VALUES), rarely(8), rarely(8)];
    const more = { keepsValue, keepsLease, lease: keepsLease || !rarely(3) ? 0n : someLease() };
    // An upload does not begin in a full namespace.
    const isInline = keepsValue || model.keys.size === QUOTA_KEYS || !rarely(10);
    if (isInline) return putOf(key, keepsValue ? '' : value, more);
    const upload = machine.uploaded(value.slice(0, 3), value.slice(3));
    uploaded.set(upload.chunks.upload, value);
    return putOf(key, '', { ...more, uploaded: upload });
  };
  const branch = (depth: number): Branch => {
    const list = () => Array.from({ length: random.below(4) }, () => operation(depth));
    return {
      compares: Array.from({ length: random.below(3) }, compare),
      success: list(),
      failure: list(),
    };
  };

  const transact = (): void => {
    uploaded.clear();
    const [root, before, staged] = [branch(1), model.keys, machine.machine.stagedTotals.uploads];
    const outcome = machine.do(nested([], root));
    expect(outcome).toMatchObject(model.transact(root, uploaded));
    if (outcome.kind !== 'nested') return;
    expect(stateOf(machine, outcome.before)).toEqual(before);
    expect(machine.machine.stagedTotals.uploads).toBe(staged - uploaded.size);
  };
  const leased = (outcome: Outcome, ttlMs: number, id: bigint): void => {
    assert(outcome.kind === 'leased' && outcome.wide !== undefined, 'no lease');
    expect(outcome.wide).toEqual({ id: id || BigInt(outcome.lease), revision: model.revision });
    model.leases.set(outcome.wide.id, { ttlMs, endsAt: machine.machine.logTime + ttlMs });
  };
  const grant = (): void => {
    const [id, ttlMs] = [pick([0n, someLease(), pick(CHOSEN)]), 1_000 + random.below(3_000)];
    const outcome = machine.do({ kind: 'lease-grant', ...write, ttlMs, wide: { id } });
    if (model.leases.has(id)) expect(outcome).toMatchObject({ code: RejectCode.leaseExists });
    else leased(outcome, ttlMs, id);
  };
  const changeLease = (): void => {
    const [lease, isRevoked] = [someLease(), rarely(3)];
    const outcome = machine.do(
      isRevoked
        ? { kind: 'lease-revoke', ...write, lease }
        : { kind: 'lease-keep-alive', ...write, lease },
    );
    const { ttlMs } = model.leases.get(lease) ?? {};
    if (ttlMs === undefined) expect(outcome).toMatchObject({ code: RejectCode.leaseNotFound });
    else if (isRevoked) expect(outcome).toMatchObject({ deleted: model.endLease(lease) });
    else leased(outcome, ttlMs, lease);
  };
  const mark = (): void => {
    const at = revision(someRevision());
    const { revisionCompacted, futureRevision } = RejectCode;
    const code = at > model.revision ? futureRevision : at <= model.mark && revisionCompacted;
    const outcome = machine.do({ kind: 'mark-compacted', ...write, revision: at });
    expect(outcome).toMatchObject(code ? { code } : { kind: 'marked', revision: model.revision });
    if (!code) model.mark = at;
    const oldest = Math.max(model.mark, 1);
    expect(machine.ask({ kind: 'compaction', namespace: 'default' })).toEqual({ oldest });
  };
  const putWithTtl = (): void => {
    const outcome = machine.do(put('b', '', { ttlMs: 1 + random.below(2_000) }));
    if (outcome.kind !== 'put') return;
    const { version, createRevision, expiresAt } = outcome;
    model.keys = new Map(model.keys).set('b', {
      value: '',
      version,
      createRevision,
      modRevision: ++model.revision,
      lease: 0n,
      expiresAt,
    });
  };
  const passTime = (): void => {
    machine.clock(machine.machine.logTime + random.below(1_000));
    model.timeIs(machine.machine.logTime);
    machine.restart();
  };

  for (let step = 0; step < 250; step++) {
    (rarely(3) ? pick([grant, changeLease, mark, putWithTtl, passTime]) : transact)();
    expect([machine.machine.revision, stateOf(machine)]).toEqual([model.revision, model.keys]);
  }
  const listed = machine.ask({ kind: 'leases', namespace: 'default', from: 0 });
  expect(listed).toEqual({ ids: [...model.leases.keys()], next: undefined });
  expect(found(machine, indexQuery('n')).toSorted()).toEqual(
    model.within(span('u', ''), model.keys.keys()).toSorted(),
  );
  expect(machine.machine.table(QuotaTable).all).toMatchObject([{ keys: model.keys.size }]);
  checkStore(machine.store);
});
