/** Converts request fields that several operations share. Throws `FailureException`. */
import { type Conditions, type Consistency as ConsistencyName, hasNames } from '@kvstore/api';
import type { Consistency, DeleteRequest, QueryOptions } from '@kvstore/cluster-client';
import { Limits, orThrow, refuse } from '@kvstore/contract';
import type { Condition, Content, Tag } from '@kvstore/state-machine';
import {
  aboutField,
  encodeUtf8,
  isCount,
  type Phrase,
  phrase,
  revision,
  type Revision,
} from '@kvstore/std';
import {
  checkNamespace,
  DEFAULT_CONTENT_TYPE,
  DEFAULT_NAMESPACE,
  sortedTags,
} from '../kv/kv-input.ts';

export interface KeyWriteFields {
  readonly namespace: string;
  readonly key: string | Uint8Array;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  readonly message: string;
}

/** The fields that every write of one key has. */
export function keyWriteOf(
  request: KeyWriteFields,
  principal: string,
): Omit<DeleteRequest, 'kind'> {
  return {
    namespace: namespaceOf(request),
    key: bytesOf(request.key),
    conditions: conditionsOf(request.conditions),
    principal,
    idempotencyKey: request.idempotency_key || undefined,
    message: request.message || undefined,
  };
}

export function namespaceOf({ namespace }: { readonly namespace: string }): string {
  return namespace || DEFAULT_NAMESPACE;
}

/** Like `namespaceOf`, but also validates the namespace. */
export function validatedNamespace(request: { readonly namespace: string }): string {
  const namespace = namespaceOf(request);
  orThrow(checkNamespace(namespace));
  return namespace;
}

/** The codec has already checked that the text is well-formed. */
export function bytesOf(text: string | Uint8Array): Uint8Array {
  return typeof text === 'string' ? Buffer.from(text) : text;
}

/** Returns the bytes of a request field that holds a key or part of one. */
export function boundOf<Name extends string>(
  request: Readonly<Record<Name, string>>,
  name: Name,
): Uint8Array {
  const bytes = encodeUtf8(request[name]);
  if (bytes.length <= Limits.keyBytesMax) return bytes;
  return refuseField(
    name,
    `has ${bytes.length} bytes: the maximum key length is ${Limits.keyBytesMax}`,
  );
}

const NO_CONDITIONS: readonly Condition[] = [];

export function conditionsOf(message: Conditions | undefined): readonly Condition[] {
  if (message === undefined) return NO_CONDITIONS;
  const {
    exists,
    version,
    mod_revision_in: allowedRevisions,
    mod_revision_not_in: excludedRevisions,
  } = message;
  const conditions: Condition[] = [];
  if (exists === true) conditions.push({ kind: 'exists' });
  if (exists === false || version === 0) conditions.push({ kind: 'absent' });
  if (version !== undefined && version !== 0) {
    conditions.push({ kind: 'version-is', version: checkedCount(version, 'version') });
  }
  if (allowedRevisions.length > 0) {
    conditions.push({
      kind: 'mod-revision-in',
      revisions: checkedRevisions(allowedRevisions, 'mod_revision_in'),
    });
  }
  if (excludedRevisions.length > 0) {
    conditions.push({
      kind: 'mod-revision-not-in',
      revisions: checkedRevisions(excludedRevisions, 'mod_revision_not_in'),
    });
  }
  if (conditions.length > 0) return conditions;
  return refuseField('conditions', 'is empty: set one, or leave it out for an unconditional write');
}

export function consistencyOf(
  name: ConsistencyName,
  minRevision: Revision | undefined,
): Consistency {
  switch (name) {
    case 'CONSISTENCY_UNSPECIFIED':
      return { kind: 'linearizable' };
    case 'LINEARIZABLE':
      return { kind: 'linearizable', isRequested: true };
    case 'LEASE':
      return { kind: 'lease' };
    case 'EVENTUAL':
      return { kind: 'eventual' };
    case 'SESSION':
      if (minRevision === undefined)
        return refuseField('consistency', phrase`SESSION needs {min_revision}`);
      return { kind: 'session', minRevision, isRequested: true };
  }
}

export interface ReadFields {
  readonly consistency: ConsistencyName;
  readonly min_revision: number;
}

export function readOptionsOf(request: ReadFields): QueryOptions {
  const minRevision = revisionOf(request.min_revision, 'min_revision');
  return { consistency: consistencyOf(request.consistency, minRevision), minRevision };
}

/** 0 means "none". */
export function revisionOf(value: number, field: string): Revision | undefined {
  return value === 0 ? undefined : revision(checkedCount(value, field));
}

/**
 * Refuses revision 0, which no stored key has. To test for a missing key, a request uses `exists`
 * or version 0.
 */
function checkedRevisions(values: readonly number[], field: string): readonly Revision[] {
  return values.map((value) =>
    value === 0
      ? refuseField(field, 'holds 0, but revisions start at 1')
      : revision(checkedCount(value, field)),
  );
}

/** Returns `value` if it is a safe, non-negative integer, and otherwise refuses the request. */
export function checkedCount(value: number, field: string): number {
  return isCount(value) ? value : refuseField(field, 'is above 2^53-1');
}

export function refuseField(field: string, fault: Phrase): never {
  refuse(aboutField(field, fault));
}

/**
 * Refuses a prefix that is written like a permission, because a rule for that literal text would
 * cover no key. Stored rules may have such a prefix, so this is only for setting one.
 */
export function checkLiteralPrefix(prefix: string, field = 'prefix'): void {
  const at = prefix.search(/\*|\$\{/);
  if (at === -1) return;
  const intended = JSON.stringify(prefix.slice(0, at));
  refuseField(
    field,
    `is literal text, and takes no * or \${claim}: for all keys that begin with ${intended}, set it to that`,
  );
}

export interface ContentFields {
  readonly value: Uint8Array;
  readonly content_type: string;
  readonly content_encoding: string;
  readonly ttl_seconds: number;
  readonly tags: Readonly<Record<string, string>> | Map<string, string> | undefined;
  readonly lease: number;
  readonly keep_ttl?: boolean;
}

/** Converts the value and attributes of a put. */
export function contentOf(request: ContentFields): Content {
  const { value, content_type: type, content_encoding: contentEncoding, tags, lease } = request;
  if (request.keep_ttl && (request.ttl_seconds !== 0 || lease !== 0)) {
    refuse('A put that keeps the time to live cannot also set a new one or a lease.');
  }
  return {
    value,
    contentType: type || DEFAULT_CONTENT_TYPE,
    tags: tags === undefined ? NO_TAGS : tagListOf(tags),
    ttlMs: request.keep_ttl ? 'keep' : ttlOf(request),
    contentEncoding: contentEncoding || undefined,
    lease: lease === 0 ? undefined : checkedCount(lease, 'lease'),
  };
}

const NO_TAGS: readonly Tag[] = [];

/**
 * Converts a map of tags to a list, sorted by name. `hasNames` is a fast check that an object is
 * not empty.
 */
function tagListOf(tags: NonNullable<ContentFields['tags']>): readonly Tag[] {
  if (!(tags instanceof Map) && !hasNames(tags)) return NO_TAGS;
  const pairs = tags instanceof Map ? [...tags] : Object.entries(tags);
  return sortedTags(pairs.map(([name, value]) => ({ name, value })));
}

/** 0 means "none". */
export function ttlOf({
  ttl_seconds: seconds,
}: Pick<ContentFields, 'ttl_seconds'>): number | undefined {
  return seconds === 0 ? undefined : seconds * 1_000;
}
