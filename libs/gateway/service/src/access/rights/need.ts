/**
 * The permissions that a request needs. They are derived from the command or query that is sent to
 * the cluster, so no protocol can forget them, and they cover exactly the keys that are read or
 * written.
 *
 * Some permissions depend on stored data, such as the owner of a lease or the prefix of an index.
 * Such a request needs little or nothing at first. It is checked separately, or its answer is
 * checked or filtered, as noted at each case.
 */
import {
  boundsOf,
  type GetRequest,
  type RequestStep,
  type WatchRequest,
} from '@kvstore/cluster-client';
import {
  type BackupRequest,
  type EncryptionRequest,
  type MemberRequest,
  SAMPLES_SEPARATOR,
} from '@kvstore/contract';
import {
  asksForOneKey,
  type Branch,
  type Compare,
  type Condition,
  type Content,
  type DefinitionKinds,
  type IndexQuery,
  type IndexResult,
  type Operation,
  flattenBranch,
  type Query,
  type RangeQuery,
  type Span,
  type TransactionCommand,
  type UploadBeginCommand,
  type WriteRequest,
} from '@kvstore/state-machine';
import { ALL_KEYS, common, type KeyRange, keysWithPrefix, onlyKey } from './key-range.ts';
import type { KeyVerb, Service, Verb } from './permission.ts';

export type Need =
  | {
      readonly service: 'kvstore';
      readonly verb: KeyVerb;
      /** Undefined means all namespaces. */
      readonly namespace: string | undefined;
      /**
       * The range that the permission must cover. With `some`, a permission for any part of the
       * namespace suffices.
       */
      readonly keys: KeyRange | 'some';
      /** Whether `kvstore:create` suffices too. `creation.ts` then ensures that the key is new. */
      readonly orCreate?: boolean;
      /** The name of the index that covers these keys, for the error message. */
      readonly index?: string;
      /**
       * The whole key range of `index`. A query may ask for only a part of it, which is `keys`. The
       * caller's permission must cover `keys`, and must also overlap this range.
       */
      readonly indexKeys?: KeyRange;
    }
  | { readonly service: Exclude<Service, 'kvstore'>; readonly verb: Verb };

export type KeyNeed = Extract<Need, { readonly service: 'kvstore' }>;

const CLUSTER_READ: Need = { service: 'cluster', verb: 'read' };
const CLUSTER_WRITE: Need = { service: 'cluster', verb: 'write' };
const CLUSTER_ACCESS: Need = { service: 'cluster', verb: 'access' };
const NO_PERMISSIONS: readonly Need[] = [];

function keyNeed(verb: KeyVerb, namespace: string | undefined, keys: KeyRange | 'some'): Need {
  return { service: 'kvstore', verb, namespace, keys };
}

export function putNeed(namespace: string, keys: KeyRange | 'some', orCreate: boolean): Need {
  return { service: 'kvstore', verb: 'write', namespace, keys, orCreate };
}

/** An expiry would let the creator remove its key. */
function isPermanent({ ttlMs, lease }: Content): boolean {
  return ttlMs === undefined && lease === undefined;
}

/** A new key of a series can replace its samples, or make it unreadable. */
export function isSeriesKey(key: Uint8Array): boolean {
  return Buffer.from(key.buffer, key.byteOffset, key.length).includes(SAMPLES_SEPARATOR);
}

function isAbsent({ kind }: Condition): boolean {
  return kind === 'absent';
}

function isCreation({ key, conditions }: Pick<UploadBeginCommand, 'key' | 'conditions'>): boolean {
  return conditions.every(isAbsent) && !isSeriesKey(key);
}

type NamespacedKey = Pick<GetRequest, 'namespace' | 'key'>;

/** The key of a query that tells no more than a get would. Undefined for any other query. */
export function replacedGetOf(query: Query): NamespacedKey | undefined {
  const isOneKey = query.kind === 'range' && asksForOneKey(query);
  return isOneKey ? { namespace: query.namespace, key: query.from } : undefined;
}

export function needsOfGet({ namespace, key }: NamespacedKey): readonly Need[] {
  return [keyNeed('read', namespace, onlyKey(key))];
}

export function needsOfWrite(
  request: WriteRequest & RequestStep,
  kinds: DefinitionKinds,
): readonly Need[] {
  const { namespace } = request;
  switch (request.kind) {
    case 'put':
    case 'put-upload': {
      const orCreate = isPermanent(request) && isCreation(request);
      return [putNeed(namespace, onlyKey(request.key), orCreate)];
    }
    case 'upload-begin':
      return [putNeed(namespace, onlyKey(request.key), isCreation(request))];
    case 'set-ttl':
    case 'delete':
      return [keyNeed('write', namespace, onlyKey(request.key))];
    // A patch also needs `read`, because its errors, such as schema violations, describe the stored
    // value.
    case 'patch':
      return [
        keyNeed('write', namespace, onlyKey(request.key)),
        keyNeed('read', namespace, onlyKey(request.key)),
      ];
    case 'delete-range':
      return [keyNeed('write', namespace, { from: request.from, to: request.to })];
    case 'transaction':
      return needsOfTransaction(request);
    case 'nested-transaction':
      return needsOfNested(namespace, request);
    // Revoking is authorized separately, in `lease-access.ts`, because the answer depends on the
    // lease: its owner needs no permission.
    case 'lease-revoke':
      return NO_PERMISSIONS;
    // These commands write no key. The later command that uses the lease or upload is authorized
    // for its key.
    case 'lease-grant':
    case 'lease-keep-alive':
      return [keyNeed('write', namespace, 'some')];
    case 'upload-chunk':
    case 'upload-discard':
      return [putNeed(namespace, 'some', /* orCreate */ true)];
    // Importing a lease can end the lease of any other user, so it needs wide permissions.
    case 'lease-import':
      return [CLUSTER_WRITE, keyNeed('write', namespace, ALL_KEYS)];
    case 'mark-compacted':
      return [keyNeed('write', namespace, ALL_KEYS)];
    case 'compact':
    case 'set-retention':
    case 'set-work-limit':
    case 'advance-revision':
    case 'skip-ahead':
    case 'mirror-apply':
    case 'mirror-control':
    case 'active-active':
      return [CLUSTER_WRITE];
    case 'change-definition':
      return [{ service: 'cluster', verb: kinds.byName(request.id.kind).permissions.change }];
    case 'set-access':
      return [CLUSTER_ACCESS];
  }
}

/**
 * A put counts as a creation if a comparison requires its key to be missing, or if the transaction
 * has neither comparisons nor a second branch, so that such comparisons can be added.
 */
function needsOfTransaction(
  request: Omit<TransactionCommand, 'digest'> & RequestStep,
): readonly Need[] {
  const { namespace, ranges = [], compares, success, failure } = request;
  const isUnconditional = compares.length === 0 && failure.length === 0;
  const missingKeys = new Set(compares.filter(requiresAbsence).map(hexKeyOf));
  const needsOnSuccess = (operation: Operation): readonly Need[] => {
    if (operation.kind !== 'put') return needsOfOperation(namespace, operation);
    const isNew = isUnconditional || (missingKeys.size > 0 && missingKeys.has(hexKeyOf(operation)));
    const keepsSeries = request.onlyAddsSamples === true || !isSeriesKey(operation.key);
    const orCreate = isNew && isPermanent(operation) && keepsSeries;
    return [putNeed(namespace, onlyKey(operation.key), orCreate)];
  };
  return [
    // A condition on a range reveals no more than a listing of its keys.
    ...ranges.flatMap((range) => needsOfSpan(namespace, range, ['list'])),
    // A comparison reveals something about the key, even when it fails.
    ...compares.map(({ key }) => keyNeed('read', namespace, onlyKey(key))),
    ...success.flatMap(needsOnSuccess),
    ...failure.flatMap((each) => needsOfOperation(namespace, each)),
  ];
}

/** The lease of an existing key can be 0 too. */
function requiresAbsence({ target, relation, operand }: Compare): boolean {
  return target !== 'lease' && relation === 'equal' && operand === 0;
}

function hexKeyOf({ key }: { readonly key: Uint8Array }): string {
  return Buffer.from(key).toString('hex');
}

function needsOfOperation(namespace: string, { kind, key }: Operation): readonly Need[] {
  const keys = onlyKey(key);
  switch (kind) {
    case 'get':
      return [keyNeed('read', namespace, keys)];
    case 'put':
    case 'delete':
      return [keyNeed('write', namespace, keys)];
    // An addition returns the sum, which reveals the value.
    case 'add':
      return [keyNeed('write', namespace, keys), keyNeed('read', namespace, keys)];
  }
}

/** Covers all branches, because only the state machine knows which ones are taken. */
function needsOfNested(namespace: string, root: Branch): readonly Need[] {
  const { compares, leaves } = flattenBranch(root);
  // A comparison over a range reveals which keys exist.
  const needs = compares.flatMap((span) => needsOfSpan(namespace, span, ['list', 'read']));
  for (const leaf of leaves) {
    if (leaf.kind === 'range') {
      needs.push(...needsOfSpan(namespace, leaf, leaf.withValues ? ['list', 'read'] : ['list']));
    } else {
      const span = leaf.kind === 'put' ? { key: leaf.key, end: undefined } : leaf;
      needs.push(
        ...needsOfSpan(namespace, span, leaf.withPrevious ? ['write', 'list', 'read'] : ['write']),
      );
    }
  }
  return needs;
}

/** A single key that needs `read` does not also need `list`, just as in a get. */
function needsOfSpan(namespace: string, { key, end }: Span, verbs: readonly KeyVerb[]): Need[] {
  if (end === undefined) {
    const needed = verbs.includes('read') ? verbs.filter((verb) => verb !== 'list') : verbs;
    return needed.map((verb) => keyNeed(verb, namespace, onlyKey(key)));
  }
  // An empty `end` means no upper bound. `common` intersects two ranges, and returns undefined if
  // the result is empty. An empty range reveals and changes nothing, so `some` suffices.
  const keys = common(ALL_KEYS, { from: key, to: end.length === 0 ? undefined : end }) ?? 'some';
  return verbs.map((verb) => keyNeed(verb, namespace, keys));
}

export function needsOfQuery(query: Query, kinds: DefinitionKinds): readonly Need[] {
  switch (query.kind) {
    case 'range':
      return needsOfRange(query);
    // Only the answer says which keys the index covers. So this is a preliminary check, and
    // `needsOfIndex` checks the exact range afterwards.
    case 'index':
      return needsOfIndexedKeys(query, 'some');
    // Only the gateway itself sends these queries, to feed watches on an index. Each such watch is
    // authorized by `needsOfWatch`.
    case 'index-changes':
    case 'index-terms':
      return needsOfChanges(undefined, ALL_KEYS);
    case 'usage':
      return [keyNeed('list', query.namespace, keysWithPrefix(query.prefix))];
    case 'folder-usage':
      return [CLUSTER_READ, keyNeed('list', query.namespace, keysWithPrefix(query.folder))];
    case 'history':
      return [keyNeed('read', query.namespace, onlyKey(query.key))];
    case 'changes': {
      const { from, to } = query;
      // An empty namespace selects all namespaces.
      return needsOfChanges(query.namespace || undefined, { from, to });
    }
    // The answer is filtered to what the caller may list.
    case 'namespaces':
      return NO_PERMISSIONS;
    // As in etcd, any user may read a lease's TTL. Listing a lease's keys, or all leases, needs the
    // same permission as granting a lease. A list of keys is filtered to those that the caller may
    // list.
    case 'lease':
      return query.withoutKeys === true
        ? NO_PERMISSIONS
        : [keyNeed('write', query.namespace, 'some')];
    case 'leases':
      return [keyNeed('write', query.namespace, 'some')];
    // The chunks of a large value can be found only by first reading its key, and that read was
    // authorized.
    case 'chunk':
      return NO_PERMISSIONS;
    // The answer is the oldest readable revision. No permission is needed, because the error for
    // any read of a compacted revision reveals it too.
    case 'compaction':
      return NO_PERMISSIONS;
    // Callers ask through `GuardedTimes`, which has rules of its own.
    case 'time':
    case 'retention':
    case 'mirror':
      return [CLUSTER_READ];
    case 'definitions':
      // The prefix is a leading part of [kind, namespace, name].
      return needsOfDefinitions(query.prefix[0], kinds);
    case 'active':
      // This query is about active-active namespaces. With `after`, it also returns the writes made
      // in them, and so needs the permissions of a watch.
      return query.after === undefined
        ? [CLUSTER_READ]
        : needsOfChanges(query.namespace, { from: new Uint8Array(0), to: undefined });
    case 'access':
      return [CLUSTER_ACCESS];
  }
}

/** Without a kind, the query reads the definitions of all kinds. */
function needsOfDefinitions(kind: string | undefined, kinds: DefinitionKinds): readonly Need[] {
  const queriedKinds = kind === undefined ? kinds.all : [kinds.byName(kind)];
  const verbs = new Set(queriedKinds.map(({ permissions }) => permissions.read));
  return Array.from(verbs, (verb) => ({ service: 'cluster', verb }));
}

function needsOfRange({
  namespace,
  prefix,
  from,
  to: end,
  give: resultForm,
}: RangeQuery): readonly Need[] {
  const to = end?.length === 0 ? undefined : end;
  const keys = common(keysWithPrefix(prefix), { from, to });
  // An empty range reveals nothing.
  if (keys === undefined) return [keyNeed('list', namespace, 'some')];
  const listNeed = keyNeed('list', namespace, keys);
  return resultForm === 'entries' ? [listNeed, keyNeed('read', namespace, keys)] : [listNeed];
}

/**
 * Returns the permissions needed to see the answer of an index query, even if that answer is a
 * refusal. The caller needs access to every key that has both the index's prefix and the query's
 * prefix. `spec` is undefined if the index does not exist.
 */
export function needsOfIndex(query: IndexQuery, { spec }: IndexResult): readonly Need[] {
  if (spec === undefined) return NO_PERMISSIONS;
  const queriedKeys = query.prefix === undefined ? ALL_KEYS : keysWithPrefix(query.prefix);
  const indexKeys = keysWithPrefix(spec.prefix);
  // If the two prefixes have no key in common, the caller needs access to the keys that it asked
  // for.
  const needs = needsOfIndexedKeys(query, common(queriedKeys, indexKeys) ?? queriedKeys);
  return needs.map((need) => ({ ...need, indexKeys }));
}

/** Needs `read` even if no values are returned, because a match reveals a part of the value. */
function needsOfIndexedKeys(
  { namespace, name: index }: IndexQuery,
  keys: KeyRange | 'some',
): readonly Need[] {
  return (['list', 'read'] as const).map((verb) => ({
    service: 'kvstore',
    verb,
    namespace,
    keys,
    index,
  }));
}

function needsOfChanges(namespace: string | undefined, keys: KeyRange): readonly Need[] {
  return [keyNeed('list', namespace, keys), keyNeed('read', namespace, keys)];
}

export function needsOfWatch({ range }: Pick<WatchRequest, 'range'>): readonly Need[] {
  const { namespace, from, to } = boundsOf(range);
  // A watch with an empty key only keeps a lease alive.
  if (range.kind === 'key' && range.key.length === 0) return [keyNeed('write', namespace, 'some')];
  if (range.kind === 'key') return [keyNeed('read', namespace, { from, to })];
  return needsOfChanges(namespace, { from, to });
}

export function needsOfInit(): readonly Need[] {
  return [CLUSTER_WRITE];
}

export function needsOfMembers({ kind }: MemberRequest): readonly Need[] {
  return [kind === 'list' ? CLUSTER_READ : CLUSTER_WRITE];
}

/** Removing log entries that no backup has also needs the permission for backups. */
export function needsOfBackupRelease(): readonly Need[] {
  return [CLUSTER_WRITE, { service: 'backup', verb: 'write' }];
}

export function needsOfEncryption(request: EncryptionRequest): readonly Need[] {
  if (request === 'discard-unarchived') return needsOfBackupRelease();
  return [request === 'status' ? CLUSTER_READ : CLUSTER_WRITE];
}

export function needsOfBackups(request: BackupRequest): readonly Need[] {
  const isRead = request.kind === 'list' || request.kind === 'restore-state';
  const backupNeed: Need = { service: 'backup', verb: isRead ? 'read' : 'write' };
  if (request.kind !== 'restore' && request.kind !== 'restore-preview') return [backupNeed];
  // The backup service writes under its own identity, so this is the only check of these keys.
  const { namespace, prefix = '' } = request;
  return [backupNeed, keyNeed('write', namespace, keysWithPrefix(Buffer.from(prefix)))];
}

export function needsOfClusterWrite(): readonly Need[] {
  return [CLUSTER_WRITE];
}

export function needsOfStatus(): readonly Need[] {
  return [CLUSTER_READ];
}
