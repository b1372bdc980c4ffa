/**
 * Strict query strings. The route must know every parameter, and each may occur only once unless it
 * is a list. If a mistyped option were ignored, a write could lose its condition or time to live.
 *
 * Form-encoding rules apply: `+` is a space, `&` separates, and empty parts are skipped.
 */
import { isUtf8 } from 'node:buffer';
import { failure, type Failure, invalidRequest } from '@kvstore/contract';
import { editDistance, nearestName } from '@kvstore/std';
import { percentDecode } from './percent.ts';

export type ParameterTable = Readonly<Record<string, 'single' | 'repeated'>>;

export class Query {
  readonly kind = 'query';
  readonly #values: ReadonlyMap<string, readonly string[]>;

  constructor(values: ReadonlyMap<string, readonly string[]>) {
    this.#values = values;
  }

  get(name: string): string | undefined {
    return this.#values.get(name)?.[0];
  }

  getAll(name: string): readonly string[] {
    return this.#values.get(name) ?? [];
  }
}

const EMPTY = new Query(new Map());
const TYPO_DISTANCE_MAX = 2;

/** `inPath` names parameters that the route has in its path and not in the query. */
export function parseQuery(
  text: string,
  table: ParameterTable,
  inPath?: ReadonlySet<string>,
): Query | Failure {
  if (text === '') return EMPTY;
  const values = new Map<string, string[]>();
  for (const part of text.split('&')) {
    if (part === '') continue;
    const equals = part.indexOf('=');
    const name = decode(equals === -1 ? part : part.slice(0, equals));
    const value = decode(equals === -1 ? '' : part.slice(equals + 1));
    if (name === undefined || value === undefined) {
      return failure('INVALID_ARGUMENT', 'The query is not percent-encoded UTF-8.');
    }
    if (inPath?.has(name) === true && !Object.hasOwn(table, name)) {
      return failure('INVALID_ARGUMENT', `The ${name} belongs in the path, not in the query.`);
    }
    if (!Object.hasOwn(table, name)) return unknownParameter(name, table);
    const earlier = values.get(name);
    if (earlier === undefined) values.set(name, [value]);
    else if (table[name] === 'repeated') earlier.push(value);
    else return invalidRequest(`The query parameter ${name} is given twice.`, name);
  }
  return new Query(values);
}

function unknownParameter(name: string, table: ParameterTable): Failure {
  const known = Object.keys(table);
  const shown = name.slice(0, 64);
  const nearest = nearestName(shown, known);
  const isTypo = nearest !== undefined && editDistance(shown, nearest) <= TYPO_DISTANCE_MAX;
  const hint = isTypo
    ? `the nearest is "${nearest}"`
    : `this route accepts ${known.length === 0 ? 'no parameters' : `only ${known.join(', ')}`}`;
  return invalidRequest(`Unknown query parameter ${JSON.stringify(shown)}; ${hint}.`, shown);
}

function decode(text: string): string | undefined {
  const bytes = percentDecode(text, /* plusIsSpace */ true);
  return bytes !== undefined && isUtf8(bytes) ? bytes.toString('utf8') : undefined;
}
