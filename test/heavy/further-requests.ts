/**
 * Worst requests beside those of `worst-requests.ts`: conditions, other forms of an operation, and
 * work in the background. They are sent by gRPC, which has every field under its declared name, and
 * CI leaves them out. A title begins with its operation.
 */
import type { OperationName } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { PREFIX, times } from './contents.ts';
import {
  entriesOf,
  entryOf,
  type Material,
  SCHEMA,
  SERIES_START_MS,
  type Worst,
} from './worst-requests.ts';

const prefix = PREFIX;
const OPERATIONS = Limits.transactionOperationsMax;
/** What keys and tags may take of a transaction. */
const KEY_BYTES = 300_000;
const SCANNED_KEYS = 500_000;

/** As many items as fit a transaction, for the keys of the scene in turn. */
function forKeys<Item>({ content }: Material, item: (key: string) => Item): Item[] {
  const count = Math.min(OPERATIONS - 1, Math.floor(KEY_BYTES / (content.key(0).length + 60)));
  return times(count, (n) => item(content.key(n % content.keys)));
}

function comparisons(operand: object): Worst {
  return ['atomic', (material) => ({ compare: forKeys(material, (key) => ({ key, ...operand })) })];
}

const revisions = (first: number) => times(Limits.conditionRevisionsMax, (n) => first + n);
const conditions = {
  exists: true,
  version: 1,
  mod_revision_in: revisions(1),
  mod_revision_not_in: revisions(2 ** 40),
};
const ofFirstKey = ({ content }: Material) => ({ key: content.key(0), conditions });
const toStart = ({ revision }: Material) => ({ prefix, revision, replace: true });

export const FURTHER: Readonly<
  Partial<Record<OperationName, Worst>> & Record<`${OperationName}: ${string}`, Worst>
> = {
  'Put: conditions': ['atomic', (material) => ({ ...entryOf(material, 0), conditions })],
  'Delete: conditions': ['atomic', ofFirstKey],
  'SetTtl: conditions': [
    'atomic',
    (material) => ({ ...ofFirstKey(material), ttl_seconds: 86_400 }),
  ],
  'Patch: conditions': ['atomic', (material) => ({ ...ofFirstKey(material), patch: '{}' })],
  'BatchPut: conditions': [
    'stepwise',
    ({ content }) => ({
      entries: times(Limits.batchItemsMax, (n) => ({ key: content.key(n), if_version: 2 ** 40 })),
    }),
  ],
  'Transaction: conditions': [
    'atomic',
    (material) => {
      const all = {
        if_version_match: 1,
        if_revision_match: 1,
        if_exists: true,
        if_value_match: 'v',
      };
      const operations = forKeys(material, (key) => ({ type: 'GET', key, conditions: [all] }));
      return { operations: operations.slice(0, operations.length / 4) };
    },
  ],
  'Transaction: versions': comparisons({ target: 'VERSION', op: 'GREATER', number: 0 }),
  'Transaction: creations': comparisons({ target: 'CREATE_REVISION', op: 'LESS', number: 1 }),
  'Transaction: revisions': comparisons({ target: 'MOD_REVISION', op: 'NOT_EQUAL', number: 1 }),
  'Transaction: existence': comparisons({ target: 'EXISTS', op: 'EQUAL', number: 1 }),
  'Transaction: numbers': comparisons({ target: 'VALUE', op: 'GREATER', decimal: '1e400' }),
  'Transaction: order of values': comparisons({ target: 'VALUE', op: 'GREATER', value: 'v' }),
  'Transaction: omitted values': [
    'atomic',
    (material) => ({
      operations: [
        { type: 'PUT', key: 'written' },
        ...forKeys(material, (key) => ({ type: 'GET', key })),
      ],
    }),
  ],
  'Transaction: within the work limit': [
    'atomic',
    (material) => ({
      operations: entriesOf(material, material.content.keysWithinWorkLimit ?? 1).map((entry) => ({
        type: 'PUT',
        ...entry,
        lease: undefined,
      })),
    }),
  ],
  // What `kvstore apply` sends. The puts run although the scene has changed the range.
  'Transaction: a folder': [
    'atomic',
    (material) => ({
      if_unchanged: [{ prefix, revision: 0, count: material.content.keys }],
      failure: entriesOf(material, forKeys(material, () => 0).length / 4).map(({ key }) => ({
        type: 'PUT',
        key,
        value: '{}'.padEnd(3_000),
      })),
    }),
  ],
  'Transaction: overlapping ranges': [
    'atomic',
    ({ content: { keys }, revision }) => ({
      if_unchanged: times(Math.min(OPERATIONS, Math.floor(SCANNED_KEYS / keys)), () => ({
        start: prefix,
        end: `${prefix}~`,
        revision,
        count: keys,
      })),
    }),
  ],
  'SeriesAppend: shared times': [
    'atomic',
    () => ({
      name: 'shared',
      samples: times(Limits.seriesSamplesMax, (n) => ({
        time_ms: SERIES_START_MS + n,
        value: n,
        keep_others: true,
      })),
    }),
  ],
  SeriesDelete: [
    'atomic',
    ({ version }) => ({ name: 'series', from: `${SERIES_START_MS + version}` }),
  ],
  'List: a count': ['read', () => ({ prefix, count_only: true })],
  Namespaces: ['read', () => ({})],
  SchemaSet: ['read', () => ({ prefix, schema: SCHEMA, if_version: 1 })],
  // Jobs run in this order.
  IndexRemove: ['job', () => ({ name: 'tags-7' })],
  IndexAdd: [
    'job',
    ({ content }) => ({
      name: 'tags-7',
      prefix,
      fields: [content.isJson ? 'each:/tags' : 'tag:t0'],
    }),
  ],
  QuotaSet: ['job', () => ({ namespace: 'default', keys: 2 ** 30 })],
  QuotaDelete: ['job', () => ({ namespace: 'default' })],
  FolderQuotaSet: ['job', () => ({ namespace: 'default', prefix, keys: 2 ** 30 })],
  FolderQuotaDelete: ['job', () => ({ namespace: 'default', prefix })],
  Backup: ['job', () => ({})],
  BackupVerify: ['job', ({ backup }) => ({ id: backup })],
  BackupVerifyAll: ['job', () => ({})],
  RestorePreview: ['restore', toStart],
  'Restore: another plan': [
    'restore',
    (material) => ({ ...toStart(material), expected_plan: '0'.repeat(16) }),
  ],
  Restore: ['restore', toStart],
};
