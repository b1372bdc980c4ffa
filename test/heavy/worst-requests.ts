/**
 * The legal request of each operation that causes the most work. `further-requests.ts` has more, and
 * `sample-requests.ts` lists the operations that need none.
 */
import type { OperationName } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import type { MethodName } from '@kvstore/features/etcd/api';
import { IS_CI } from '@kvstore/testing';
import { base64, etcdRange } from './clients.ts';
import { type Content, PREFIX, taggedValue, times } from './contents.ts';
import type { Fields } from './rest-request.ts';

export interface Material {
  readonly content: Content;
  readonly lease: number;
  /** Differs for each request. */
  readonly version: number;
  /** The revision at which the keys were written, and the id of the newest backup. */
  readonly revision: number;
  readonly backup: string;
}

/**
 * `read`: changes no key of the scene. `atomic`: changes nothing if it is refused. `stepwise`: may have
 * changed some keys when it fails. `removal`: deletes many keys, and must not be refused.
 * `job`: goes on in the background. `restore`: a job that writes the keys which were removed.
 */
export type Effect = 'read' | 'atomic' | 'stepwise' | 'removal' | 'job' | 'restore';
export type Worst = readonly [Effect, (material: Material) => Fields];

/** For a title such as `Put` or `Put: conditions`. */
export function operationIn(title: string): OperationName {
  return title.split(':')[0] as OperationName;
}

const INDEX = 'tags-0';
export const SCHEMA = JSON.stringify({
  properties: { tags: { uniqueItems: true }, items: { items: { type: ['object', 'number'] } } },
});
/** A payload size that fits a JSON body of 4 MiB in each protocol. */
const BODY_BYTES = 3_600_000;
const ETCD_BYTES = 1_400_000;
const ETCD_OPERATIONS = 128;
/** A full hour, so that the samples fall into no more hours than an append may have. */
export const SERIES_START_MS = 1_700_002_800_000;
const prefix = PREFIX;
const limit = 1_000;

export function entryOf(
  { content, lease, version }: Pick<Material, 'content' | 'lease' | 'version'>,
  n: number,
): Fields {
  return {
    key: content.key(n),
    value: content.value(version),
    ...(n < (content.leasedKeys ?? Infinity) && { lease }),
    ...(content.isJson && { content_type: 'application/json' }),
    ...(content.tags && { tags: content.tags }),
  };
}

function inlineValue({ content, version }: Material): string {
  return content.value(version).slice(0, Limits.inlineBytesMax);
}

/** As many new entries as fit one request. */
export function entriesOf(material: Material, countMax: number, bytesMax = BODY_BYTES): Fields[] {
  const { content } = material;
  const entry = { ...entryOf(material, content.keys), value: inlineValue(material) };
  const count = Math.min(countMax, Math.ceil(bytesMax / JSON.stringify(entry).length) - 1);
  return times(Math.max(1, count), (n) => ({ ...entry, key: content.key(content.keys + n) }));
}

const firstKey = ({ content }: Material) => ({ key: content.key(0) });
const manyKeys = ({ content }: Material) => ({ keys: times(limit, (n) => content.key(n)) });
const ofLease = ({ lease }: Material) => ({ lease });

export const WORST: Partial<Readonly<Record<OperationName, Worst>>> = {
  // Writes replace the first value, and delete the last one.
  Get: ['read', ({ content }) => ({ key: content.key(1) })],
  History: ['read', (material) => ({ ...firstKey(material), limit })],
  Revisions: ['read', () => ({ prefix, limit })],
  List: ['read', () => ({ prefix, limit })],
  BatchGet: ['read', manyKeys],
  // Without a bound, the query visits each key once for each of its elements.
  IndexQuery: ['read', () => ({ name: INDEX, limit, ...(IS_CI && { from: 'y' }) })],
  Traverse: [
    'read',
    () => ({ index: INDEX, start: times(100, (n) => n.toString(36)), follow: '/tags/1', limit }),
  ],
  Usage: ['read', () => ({ prefix, delimiter: '/', limit })],
  Aggregate: ['read', () => ({ prefix, field: '/items/100000', group_by: '/tags/0' })],
  Changes: ['read', () => ({ after: '0', prefix, limit })],
  MirrorRead: ['read', () => ({ mirror: '0123456789abc', prefix })],
  LeaseGet: ['read', ofLease],
  LeaseKeepAlive: ['read', ofLease],
  SchemaCheck: ['read', () => ({ prefix, schema: SCHEMA })],
  SchemaValidate: ['read', (material) => ({ ...firstKey(material), value: inlineValue(material) })],
  SchemaValidateBatch: [
    'read',
    (material) => ({
      entries: entriesOf(material, Limits.transactionOperationsMax).map(({ key, value }) => ({
        key,
        value,
      })),
    }),
  ],
  SeriesGet: ['read', () => ({ name: 'series', from: '0', limit: Limits.seriesSamplesMax })],
  SeriesAppend: [
    'atomic',
    ({ version }) => ({
      name: 'series',
      samples: times(Limits.seriesSamplesMax, (n) => ({
        time_ms: SERIES_START_MS + n * 180_000 + version,
        value: n / 7,
      })),
    }),
  ],
  LockAcquire: [
    'atomic',
    (material) => ({ name: 'lock', lease: material.lease, value: inlineValue(material) }),
  ],
  Put: ['atomic', (material) => entryOf(material, 0)],
  Patch: [
    'atomic',
    (material) => ({ ...firstKey(material), patch: taggedValue(material.version) }),
  ],
  SetTtl: ['atomic', ({ content }) => ({ key: content.key(1), ttl_seconds: 86_400 })],
  Delete: ['atomic', ({ content }) => ({ key: content.key(content.keys - 1) })],
  Transaction: [
    'atomic',
    (material) => {
      // Only values can be sent ahead of a transaction: keys and tags must fit its log entry.
      const bytes = JSON.stringify({ ...entryOf(material, 0), value: '' }).length;
      const count = Math.min(Limits.transactionOperationsMax, Math.floor(300_000 / bytes));
      return { operations: entriesOf(material, count).map((entry) => ({ type: 'PUT', ...entry })) };
    },
  ],
  BatchPut: [
    'stepwise',
    (material) => ({ entries: entriesOf(material, material.content.batchItems ?? limit) }),
  ],
  BatchDelete: ['removal', manyKeys],
  DeleteRange: ['removal', () => ({ prefix })],
  LeaseRevoke: ['removal', ofLease],
};

const range = etcdRange(PREFIX);
const empty: Worst = ['read', () => ({})];
const ofId = ({ lease }: Material) => ({ ID: lease });
const election = base64('election');
const leaderOf = ({ lease }: Material) => ({
  name: election,
  key: base64(`election/${lease.toString(16)}`),
  lease,
});

/** The streams that never end are in `watchers.ts`. */
export const WORST_OF_ETCD: Readonly<Record<Exclude<MethodName, 'Watch' | 'Observe'>, Worst>> = {
  Range: ['read', () => ({ ...range, sort_target: 'VALUE', sort_order: 'DESCEND' })],
  Put: [
    'atomic',
    ({ content, version, lease }) => ({
      key: base64(content.key(0)),
      value: base64(content.value(version).slice(0, ETCD_BYTES)),
      lease,
      prev_kv: true,
    }),
  ],
  Txn: [
    'atomic',
    (material) => ({
      compare: [{ ...range, target: 'VALUE', result: 'NOT_EQUAL', value: base64('other') }],
      success: entriesOf(material, ETCD_OPERATIONS, ETCD_BYTES).map(({ key, value }) => ({
        request_put: { key: base64(key as string), value: base64(value as string), prev_kv: true },
      })),
    }),
  ],
  DeleteRange: ['removal', () => ({ ...range, prev_kv: true })],
  LeaseRevoke: ['removal', ofId],
  LeaseGrant: ['read', () => ({ TTL: 86_400 })],
  LeaseKeepAlive: ['read', ofId],
  LeaseTimeToLive: ['read', (material) => ({ ...ofId(material), keys: true })],
  Lock: ['atomic', ({ lease }) => ({ name: base64('l'.repeat(1_000)), lease })],
  Unlock: ['atomic', ({ content }) => ({ key: base64(content.key(content.keys - 1)) })],
  Campaign: [
    'atomic',
    (material) => ({ name: election, lease: material.lease, value: base64(inlineValue(material)) }),
  ],
  Proclaim: [
    'atomic',
    (material) => ({ leader: leaderOf(material), value: base64(inlineValue(material)) }),
  ],
  Resign: ['atomic', (material) => ({ leader: leaderOf(material) })],
  Leader: ['read', () => ({ name: base64(PREFIX.slice(0, -1)) })],
  Authenticate: ['read', () => ({ name: 'n', password: 'p'.repeat(ETCD_BYTES) })],
  Compact: ['read', () => ({ revision: 1 })],
  LeaseLeases: empty,
  MemberList: empty,
  Alarm: empty,
  Defragment: empty,
  Status: empty,
  AuthStatus: empty,
  CheckImport: empty,
  AdvanceRevision: empty,
  LeaseImport: empty,
};
