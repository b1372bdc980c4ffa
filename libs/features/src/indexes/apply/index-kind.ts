/** How the store treats the definitions of indexes. */
import {
  decodeIndexSpec,
  type DefinitionKind,
  INDEXES_LEVEL,
  RejectCode,
} from '@kvstore/state-machine';
import { equalBytes } from '@kvstore/std';
import {
  INDEX_KIND,
  INDEXES_PER_NAMESPACE_MAX,
  whyIndexIsInvalid,
  levelOfIndex,
} from './index-definition.ts';
import { decodeIndexState } from './index-state.ts';
import { setIndex } from './index-steps.ts';
import { IndexTable } from './index-table.ts';
import { checkIndexable, ordersByCreation, uniqueValues } from './restore-check.ts';

const RESTORE_REMEDY =
  'Remove that index with `kvstore index remove`, restore again with `replace`, and add it when the values fit.';

export const indexKind: DefinitionKind = {
  name: INDEX_KIND,
  addsData: true,
  // The feature level that this index needs. Without a body, the lowest level that supports
  // indexes.
  requiredLevel: (body) => (body === undefined ? INDEXES_LEVEL : levelOfIndex(body)),
  invalidReason: whyIndexIsInvalid,
  describe: ({ name }) => `the index ${name}`,
  effects: {
    fullReason(keyspace, { namespace }) {
      if (keyspace.featureTable(IndexTable).hasRoom(namespace)) return undefined;
      return `a namespace has at most ${INDEXES_PER_NAMESPACE_MAX} indexes`;
    },
    set: setIndex,
    delete: (keyspace, id) => keyspace.featureTable(IndexTable).delete(id),
  },
  restore: {
    // Indexes are not paused: they stay in force during a restore.
    pause: undefined,
    // The field of `RestoredSettings` in which a restore reports what it did with the indexes.
    reportField: 'indexes',
    isEquivalent: equalBytes,
    findObstacle: checkIndexable,
    ordersByCreation,
    uniqueValues,
    remedies: {
      [RejectCode.uniqueViolation]: RESTORE_REMEDY,
      [RejectCode.notIndexable]: RESTORE_REMEDY,
    },
  },
  mirror: {
    isCopied: () => true,
    isWritableWhenDemoted: false,
    phase: (state) => decodeIndexState(state).phase,
    // Names what an active-active namespace does not support.
    unsupportedIfActive: (body) => (decodeIndexSpec(body).isUnique ? 'unique indexes' : undefined),
  },
  // Reading these definitions needs `cluster:read`, and changing them needs `cluster:write`.
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['namespace', 'name', 'prefix', 'fields'] },
  encodeStatus: (keyspace, id) => keyspace.featureTable(IndexTable).storedState(id),
};
