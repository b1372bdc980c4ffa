/** Typed values of query parameters. Throws `FailureException`, answered as INVALID_ARGUMENT. */
import type { Consistency } from '@kvstore/cluster-client';
import { Limits, refuse } from '@kvstore/contract';
import { DEFAULT_NAMESPACE, sortedTags } from '@kvstore/service';
import type { Tag } from '@kvstore/state-machine';
import { DURATION_FORMS, parseDuration, phrase, revision, type Revision } from '@kvstore/std';
import type { Query } from './query.ts';
import { queryOf } from './request-target.ts';

export function namespaceOf(query: Query): string {
  return query.get('namespace') ?? DEFAULT_NAMESPACE;
}

export function timeoutOf(query: Query): number {
  return durationOf(query, 'timeout') ?? Limits.timeoutMsDefault;
}

/**
 * Like `timeoutOf`, for a request that has not been decoded yet. Never throws, because the route
 * rejects an invalid timeout later.
 */
export function peekTimeoutMs(target: string): number {
  const given = parseDuration(new URLSearchParams(queryOf(target)).get('timeout') ?? '');
  return Math.min(given ?? Limits.timeoutMsDefault, Limits.timeoutMsMax);
}

export function durationOf(query: Query, name: string): number | undefined {
  const text = query.get(name);
  if (text === undefined) return undefined;
  return parseDuration(text) ?? refuseParameter(name, `must be a duration: ${DURATION_FORMS}`);
}

const INTEGER = /^\d{1,16}$/;

export function integerOf(query: Query, name: string): number | undefined {
  const text = query.get(name);
  if (text === undefined) return undefined;
  const value = INTEGER.test(text) ? Number(text) : NaN;
  return Number.isSafeInteger(value)
    ? value
    : refuseParameter(name, 'must be an integer from 0 to 2^53-1');
}

export function revisionOf(query: Query, name: string): Revision | undefined {
  const value = integerOf(query, name);
  return value === undefined ? undefined : revision(value);
}

/** An empty `time`, as from a variable that is not set, would read the present. */
export function refuseEmptyTime(): never {
  return refuseParameter('time', 'is empty: leave it out to read the present');
}

export function booleanOf(query: Query, name: string): boolean {
  return parseBoolean(query.get(name) ?? 'false', name);
}

/** Also reads what other languages print, such as `1` and `True`. */
export function parseBoolean(text: string, name: string): boolean {
  if (/^(false|0)$/i.test(text)) return false;
  if (/^(true|1)$/i.test(text)) return true;
  return refuseParameter(name, 'must be true or false');
}

/** `tag=name=value`, repeatable; the value may hold further `=` signs. */
export function tagsOf(query: Query): readonly Tag[] {
  const tags = query.getAll('tag').map((text) => {
    const equals = text.indexOf('=');
    if (equals === -1) return refuseParameter('tag', 'must be written as tag=name=value');
    return { name: text.slice(0, equals), value: text.slice(equals + 1) };
  });
  return sortedTags(tags);
}

const LINEARIZABLE: Consistency = { kind: 'linearizable' };

export function consistencyOf(query: Query, minRevision: Revision | undefined): Consistency {
  const text = query.get('consistency')?.toLowerCase();
  switch (text) {
    case undefined:
      return LINEARIZABLE;
    case 'linearizable':
      return { kind: text, isRequested: true };
    case 'lease':
    case 'eventual':
      return { kind: text };
    case 'session':
      if (minRevision === undefined)
        return refuseParameter('consistency', 'is session, which needs min_revision');
      return { kind: 'session', minRevision, isRequested: true };
    default:
      return refuseParameter('consistency', 'must be linearizable, lease, session or eventual');
  }
}

export function refuseParameter(field: string, fault: string): never {
  refuse(phrase`The query parameter ${{ field }} ${fault}.`);
}
