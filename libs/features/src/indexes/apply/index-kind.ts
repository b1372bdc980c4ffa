/** How the store treats the definitions of indexes. */
import { decodeIndexSpec, type DefinitionKind, INDEXES_LEVEL } from '@kvstore/state-machine';
import { equalBytes } from '@kvstore/std';
import {
  INDEX_KIND,
  INDEXES_PER_NAMESPACE_MAX,
  invalidIndex,
  levelOfIndex,
} from './index-definition.ts';
import { setIndex } from './index-steps.ts';
import { IndexTable } from './index-table.ts';
import { checkIndexable } from './restore-check.ts';

export const indexKind: DefinitionKind = {
  name: INDEX_KIND,
  level: (body) => (body === undefined ? INDEXES_LEVEL : levelOfIndex(body)),
  invalidReason: invalidIndex,
  describe: ({ name }) => `the index ${name}`,
  effects: {
    fullReason(keyspace, { namespace }) {
      if (keyspace.table(IndexTable).hasRoom(namespace)) return undefined;
      return `a namespace has at most ${INDEXES_PER_NAMESPACE_MAX} indexes`;
    },
    set: setIndex,
    delete: (keyspace, id) => keyspace.table(IndexTable).delete(id),
  },
  restore: {
    convert: undefined,
    report: { setting: 'indexes', isEquivalent: equalBytes },
    check: checkIndexable,
  },
  mirror: {
    isCopied: () => true,
    isWritableWhenDemoted: false,
    unsupportedIfActive: (body) => (decodeIndexSpec(body).isUnique ? 'unique indexes' : undefined),
  },
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['namespace', 'name', 'prefix', 'fields'] },
  status: (keyspace, id) => keyspace.table(IndexTable).storedState(id),
};
