/**
 * Parses the query string of `/graphql`. Clients often add a label there, such as `?op=Board`: a
 * parameter whose only purpose is to identify the request in logs. The gateway ignores labels.
 *
 * Invariant: a parameter is ignored as a label only if it does not look like an option. Ignoring
 * `?namespace=` or `?variabels=` would run a different request from the intended one.
 */
import { orThrow } from '@kvstore/contract';
import { editDistance } from '@kvstore/std';
import { type ParameterTable, parseQuery, type Query } from '../http/query.ts';
import { queryOf } from '../http/request-target.ts';

/**
 * Names that are never labels: the parameters of a GraphQL GET, and the query parameters of the
 * REST API.
 */
const OPTIONS = [
  'query',
  'variables',
  'extensions',
  'timeout',
  'namespace',
  'consistency',
  'revision',
  'min_revision',
  'if_version',
  'ttl',
];
/** A name counts as a misspelt option if it has at most one typo per this many characters. */
const CHARACTERS_PER_TYPO = 3.5;
const LABELS_MAX = 8;
const LABEL_NAME = /^[\w.-]{1,128}$/;

/**
 * Drops up to `LABELS_MAX` labels, and parses the remaining parameters. Throws `FailureException`
 * if one is not in `table`.
 */
export function urlParameters(target: string, table: ParameterTable): Query {
  const query = queryOf(target);
  return orThrow(parseQuery(query && withoutLabels(query, table), table));
}

function withoutLabels(query: string, table: ParameterTable): string {
  let unknownCount = 0;
  const kept = query.split('&').filter((part) => {
    const [name = ''] = part.split('=', 1);
    if (Object.hasOwn(table, name)) return true;
    unknownCount += 1;
    const isIgnored = unknownCount <= LABELS_MAX && isLabel(name);
    // Any other unknown parameter is kept, so that `parseQuery` rejects it.
    return !isIgnored;
  });
  return kept.join('&');
}

function isLabel(name: string): boolean {
  const resembles = (option: string): boolean =>
    editDistance(name, option) * CHARACTERS_PER_TYPO <= option.length;
  return LABEL_NAME.test(name) && !OPTIONS.some(resembles);
}
