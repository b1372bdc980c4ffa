/** The GraphQL field of each operation of the model. Aliases give the results the names of the other protocols. */
import type { OperationName } from '@kvstore/client';
import { CallError, type Fields } from './wire.ts';

export interface GraphqlField {
  readonly name: string;
  readonly selection: string | ((request: Fields) => string);
  /** Converts the field's value, if it has another form than the reply. */
  readonly reply?: (value: never) => unknown;
}

const ENTRY = 'key value: text omittedBytes version createRevision modRevision';
const WRITTEN = 'version revision createRevision';
const PAGE = 'revision pageInfo { hasNextPage endCursor }';
const FIGURES = 'count sum min max';
const ERROR = 'error { code detail }';

export const WATCH_FIELD: GraphqlField = {
  name: 'watch',
  selection: `revision snapshot { first last } events { type ${ENTRY} previous { ${ENTRY} } }`,
};

export const GRAPHQL_FIELDS: Partial<Record<OperationName, GraphqlField>> = {
  Get: { name: 'key', selection: ENTRY, reply: found },
  Put: { name: 'put', selection: WRITTEN },
  Patch: { name: 'patch', selection: WRITTEN },
  SetTtl: { name: 'setTtl', selection: WRITTEN },
  Delete: { name: 'delete', selection: 'existed revision' },
  DeleteRange: { name: 'deleteRange', selection: 'deleted revision steps' },
  List: {
    name: 'keys',
    selection: (request) => listing(request) + (request['count_only'] ? '' : ' prefixes'),
    reply: page,
  },
  IndexQuery: { name: 'index', selection: listing, reply: page },
  History: {
    name: 'history',
    selection: `${PAGE} entries: nodes { removed author message ${ENTRY} }`,
    reply: page,
  },
  Revisions: {
    name: 'revisions',
    selection:
      'revision nextCursor oldest revisions { revision author message changes { type key } }',
  },
  Namespaces: {
    name: 'namespaces',
    selection: 'name keys bytes',
    reply: (namespaces: unknown) => ({ namespaces }),
  },
  Usage: {
    name: 'usage',
    selection: 'keys bytes groups { name folder keys bytes } revision nextCursor',
  },
  Aggregate: {
    name: 'aggregate',
    selection: `${FIGURES} groups { group ${FIGURES} } revision nextCursor`,
  },
  Traverse: { name: 'traverse', selection: 'nodes { id: name depth } revision truncatedBy' },
  BatchGet: { name: 'batchGet', selection: ENTRY, reply: entries },
  BatchPut: {
    name: 'batchPut',
    selection: `results { version createRevision modRevision ${ERROR} }`,
    reply: items,
  },
  BatchDelete: { name: 'batchDelete', selection: `results { existed ${ERROR} }`, reply: items },
  Transaction: {
    name: 'transaction',
    selection: `succeeded revision results { version existed number entry { ${ENTRY} } }`,
  },
  LeaseGrant: { name: 'leaseGrant', selection: 'lease' },
  LeaseKeepAlive: { name: 'leaseKeepAlive', selection: 'lease' },
  LeaseGet: { name: 'lease', selection: 'keys revision' },
  LeaseRevoke: { name: 'leaseRevoke', selection: 'deleted revision' },
  LockAcquire: { name: 'lockAcquire', selection: 'revision' },
  LockGet: { name: 'lock', selection: 'value: text revision lease' },
  LockRelease: { name: 'lockRelease', selection: 'existed revision' },
  SeriesAppend: { name: 'seriesAppend', selection: 'revision' },
  SeriesGet: { name: 'series', selection: 'samples { timeMs value } nextCursor' },
  SeriesDelete: { name: 'seriesDelete', selection: 'deleted' },
};

function listing({
  count_only: countOnly,
  keys_only: keysOnly,
  with_total: withTotal,
}: Fields): string {
  if (countOnly) return 'revision count: totalCount';
  const entries = `entries: nodes { ${keysOnly ? 'key version modRevision' : ENTRY} }`;
  return `${PAGE} ${entries} ${withTotal ? 'count: totalCount' : ''}`;
}

function found(entry: Fields | null): Fields {
  if (entry === null) throw new CallError('KEY_NOT_FOUND', 'the field is null');
  return entry;
}

function page({ pageInfo, ...rest }: { readonly pageInfo?: Fields }): Fields {
  return { ...rest, nextCursor: pageInfo?.['hasNextPage'] ? pageInfo['endCursor'] : undefined };
}

function entries(list: readonly (Fields | null)[]): Fields {
  return { results: list.map((entry) => entry ?? { code: 'KEY_NOT_FOUND' }) };
}

function items({ results }: { readonly results: readonly { error: Fields | null }[] }): Fields {
  return { results: results.map(({ error, ...result }) => error ?? result) };
}
