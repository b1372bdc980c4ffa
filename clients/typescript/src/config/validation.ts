/** Turns the keys of a configuration into the frozen output of its schema, or into an error that names them. */
import {
  type Issue,
  pathOf,
  refuseRespelling,
  type StandardSchema,
  STORE_AS_STRING,
  validateJson,
} from '../collections/schema-validation.ts';
import { messageOf } from '../coordination/error-message.ts';
import { requireSettings } from '../model/folder.ts';
import { invalid } from '../model/checks.ts';
import { KvError } from '../model/errors.ts';
import { respelledDigitsAt } from '../model/json-digits.ts';
import { isRecord } from '../model/plain-data.ts';
import { tryParseJson } from '../model/value.ts';
import { type Member, membersOf, merge } from './merge.ts';
import type { ConfigOptions } from './options.ts';
import type { ConfigState } from './state.ts';

export interface ValidState {
  readonly kind: 'valid';
  readonly state: ConfigState;
  readonly value: unknown;
}

export type Validation = ValidState | { readonly kind: 'invalid'; readonly error: KvError };

type Layers = readonly (readonly Member[])[];
/** The members of each layer by their path, with the last layer first. */
type MemberIndex = readonly ReadonlyMap<string, Member>[];

/** Returns the value of a state, and throws if the state is invalid. */
export type Parser = NonNullable<ConfigOptions['parse']>;

export function parserOf(options: ConfigOptions): Parser {
  const parse = valueParserOf(options);
  return (layers) => {
    if (!options.allowEmpty) requireSettings(layers, 'the option allowEmpty');
    return parse(layers);
  };
}

function valueParserOf({ schema, parse }: ConfigOptions): Parser {
  if (schema === undefined) return parse ?? ((layers) => merge(layers.map(membersOf), new Set()));
  if (parse === undefined) return (layers) => outputOf(layers.map(membersOf), schema);
  throw invalid('parse cannot be combined with schema: call the schema in parse');
}

/** Never rejects: any exception of the parser makes the state invalid. */
export async function validate(state: ConfigState, parse: Parser): Promise<Validation> {
  try {
    const value = await parse(state.layers);
    freeze(value);
    return { kind: 'valid', state, value };
  } catch (cause) {
    const message = `the configuration is invalid: ${messageOf(cause)}`;
    const problem = { ...(KvError.is(cause) && cause.details), revision: state.revision };
    return { kind: 'invalid', error: new KvError('INVALID_ARGUMENT', message, { problem, cause }) };
  }
}

/**
 * As in a collection, text that the schema refuses is parsed as JSON and validated again. Each round
 * parses at least one more member. There may be several, because some schemas stop at their first issue.
 */
async function outputOf(layers: Layers, schema: StandardSchema): Promise<unknown> {
  const index = layers
    .map((members) => new Map(members.map((member) => [member.path.join('/'), member])))
    .toReversed();
  const asJson = new Set<Member>();
  for (;;) {
    const input = merge(layers, asJson);
    const result = refuseRespelling(input, await validateJson(schema, input), (path) => {
      const member = memberOf({ message: '', path }, index);
      return member && respelledDigitsAt(member.entry.text(), path.slice(member.path.length));
    });
    if (result.issues === undefined) return result.value;
    const untried = result.issues
      .flatMap((issue) => memberOf(issue, index) ?? [])
      .filter((member) => !asJson.has(member) && isJsonText(member));
    if (untried.length === 0) throw issuesError(result.issues, index, input);
    for (const member of untried) asJson.add(member);
  }
}

/**
 * Returns the key that gave the value at the path of the issue. If there is no such value, returns
 * the nearest key above it.
 */
function memberOf(issue: Issue, index: MemberIndex): Member | undefined {
  const path = pathOf(issue);
  const longestFirst = path.map((_, i) => path.slice(0, path.length - i).join('/'));
  const candidates = index.flatMap((layer) => longestFirst.flatMap((id) => layer.get(id) ?? []));
  const givesValue = ({ entry, path: own }: Member) => hasPath(entry.value, path.slice(own.length));
  return candidates.find(givesValue) ?? candidates[0];
}

function hasPath(value: unknown, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined) return true;
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return false;
  return hasPath(Reflect.get(value, name), rest);
}

function isJsonText({ entry }: Member): boolean {
  return tryParseJson(entry.value, entry.contentType) !== undefined;
}

function issuesError(issues: readonly Issue[], index: MemberIndex, input: unknown): KvError {
  const descriptions = issues.map((issue) => {
    const key = memberOf(issue, index)?.entry.key;
    const place = pathOf(issue).join('.') + (key ? ` (key ${JSON.stringify(key)})` : '');
    const message = issue.message + (wantsString(issue, input) ? `: ${STORE_AS_STRING}` : '');
    return place === '' ? message : `${place}: ${message}`;
  });
  return new KvError('INVALID_ARGUMENT', descriptions.join('; '), { problem: { issues } });
}

/** Whether a number was refused where a string belongs. Only the message of an issue tells that. */
function wantsString(issue: Issue, input: unknown): boolean {
  const value = pathOf(issue).reduce((parent, name) => Reflect.get(Object(parent), name), input);
  const isNumber = typeof value === 'number' || typeof value === 'bigint';
  return isNumber && /\bstring\b/i.test(issue.message) && !issue.hasRemedy;
}

/** Freezes plain objects and arrays, at any depth. */
function freeze(value: unknown): void {
  if (!(isRecord(value) || Array.isArray(value)) || Object.isFrozen(value)) return;
  for (const member of Object.values(Object.freeze(value))) freeze(member);
}
