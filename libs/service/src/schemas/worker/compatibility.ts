/**
 * Whether one schema accepts all values of another. That is undecidable in general, so only types, `enum`, `const`,
 * bounds, `required`, `properties`, `additionalProperties`, `items` and `$ref` may change.
 *
 * Invariant: a change that passes loses no value, with one exception. An optional property may be added to an object
 * that allowed any: values are assumed not to have used its name.
 */
import { isDeepStrictEqual } from 'node:util';
import { parseJsonText } from '@kvstore/std';
import { below, isObject, type Json, type JsonObject, shortName } from './json.ts';
import { resolve } from './references.ts';
import type { Compatibility } from './task.ts';

const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'];
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'];
/** Those that are compared, and those that have no effect on a value. */
const MAY_CHANGE: ReadonlySet<string> = new Set([
  ...['type', 'enum', 'const', ...LOWER_BOUNDS, ...UPPER_BOUNDS],
  ...['required', 'properties', 'additionalProperties', 'items', '$ref'],
  ...['$schema', '$id', '$comment', '$defs', 'definitions', 'title', 'description', 'default'],
  ...['examples', 'deprecated', 'readOnly', 'writeOnly'],
]);
const TYPES = ['null', 'boolean', 'number', 'string', 'array', 'object'];

/** Returns why `next` may not follow `previous`. */
export function incompatibility(
  previous: Json,
  next: Json,
  rule: Compatibility,
): string | undefined {
  const backward = rule === 'backward' || rule === 'full';
  const forward = rule === 'forward' || rule === 'full';
  return (
    (backward
      ? new Comparison(previous, next, 'the new schema').loss(previous, next, '#')
      : undefined) ??
    (forward
      ? new Comparison(next, previous, 'the previous schema').loss(next, previous, '#')
      : undefined)
  );
}

/** A value is written under one schema, and read under the other. */
class Comparison {
  readonly #writerRoot: Json;
  readonly #readerRoot: Json;
  readonly #readerName: string;
  /** Pairs of references that have been compared, or are being compared. */
  readonly #followed = new Set<string>();

  constructor(writerRoot: Json, readerRoot: Json, readerName: string) {
    this.#writerRoot = writerRoot;
    this.#readerRoot = readerRoot;
    this.#readerName = readerName;
  }

  /** Why `reader` may refuse a value that `given` accepts. An absent schema accepts all. */
  loss(given: Json | undefined, reader: Json | undefined, at: string): string | undefined {
    if (given === false || reader === undefined || reader === true) return undefined;
    if (reader === false) return this.#refuses(at, 'allows no value');
    const writer = given === undefined || given === true ? {} : given;
    if (!isObject(writer) || !isObject(reader)) {
      return this.#isSame(writer, reader) ? undefined : undecidable(at, 'items');
    }
    const changed = Object.keys({ ...writer, ...reader }).find(
      (keyword) => !MAY_CHANGE.has(keyword) && !this.#isSame(writer[keyword], reader[keyword]),
    );
    if (changed !== undefined) return undecidable(at, changed);
    // What these accept depends on all keywords beside them.
    const dependent = ['unevaluatedProperties', 'unevaluatedItems'].find((each) => each in reader);
    if (dependent !== undefined) {
      return this.#isSame(writer, reader)
        ? undefined
        : undecidable(at, `a keyword beside ${dependent}`);
    }
    const narrowed = narrowing(writer, reader);
    if (narrowed !== undefined) return this.#refuses(at, narrowed);
    return (
      this.#ofProperties(writer, reader, at) ??
      this.loss(writer['items'], reader['items'], below(at, 'items')) ??
      this.#ofReferences(writer['$ref'], reader['$ref'], at)
    );
  }

  #ofProperties(writer: JsonObject, reader: JsonObject, at: string): string | undefined {
    const [written, read] = [propertiesOf(writer), propertiesOf(reader)];
    const { additionalProperties: otherWritten = true } = writer;
    const { additionalProperties: otherRead } = reader;
    for (const name of new Set([...written.keys(), ...read.keys()])) {
      const isInBoth = written.has(name) && read.has(name);
      if (!isInBoth && 'patternProperties' in writer) {
        return undecidable(at, 'a property beside patternProperties');
      }
      const isNew = !written.has(name) && !listOf(writer['required']).includes(name);
      if (isNew && otherWritten === true) continue;
      const place = below(below(at, 'properties'), name);
      const loss = this.loss(written.get(name) ?? otherWritten, read.get(name) ?? otherRead, place);
      if (loss !== undefined) return loss;
    }
    return this.loss(otherWritten, otherRead, below(at, 'additionalProperties'));
  }

  #ofReferences(written: Json | undefined, read: Json | undefined, at: string): string | undefined {
    if (typeof read !== 'string') return undefined;
    if (typeof written !== 'string') return undecidable(at, '$ref');
    const pair = JSON.stringify([written, read]);
    if (this.#followed.has(pair)) return undefined;
    this.#followed.add(pair);
    return this.loss(resolve(this.#writerRoot, written), resolve(this.#readerRoot, read), read);
  }

  /** Also in all that they refer to. */
  #isSame(written: Json | undefined, read: Json | undefined): boolean {
    if (!isDeepStrictEqual(written, read)) return false;
    const references = new Set(referencesIn(written));
    for (const reference of references) {
      const target = resolve(this.#writerRoot, reference);
      if (!isDeepStrictEqual(target, resolve(this.#readerRoot, reference))) return false;
      for (const inner of referencesIn(target)) references.add(inner);
    }
    return true;
  }

  #refuses(at: string, what: string): string {
    return `at ${shortName(at, 256)}, ${this.#readerName} ${what}`;
  }
}

/** Of the keywords without subschemas. */
function narrowing(writer: JsonObject, reader: JsonObject): string | undefined {
  const types = listOf(reader['type'] ?? TYPES);
  const type = listOf(writer['type'] ?? typesOfChoices(writer) ?? TYPES).find(
    (each) => !types.includes(each) && !(each === 'integer' && types.includes('number')),
  );
  if (type !== undefined) return `does not allow the type ${JSON.stringify(type)}`;
  const [written, read] = [choicesOf(writer), choicesOf(reader)];
  if (read !== undefined) {
    if (written === undefined) return 'allows only certain values';
    const lost = [...written].find((each) => !read.has(each));
    if (lost !== undefined) return `does not allow ${shortName(lost)}`;
  }
  const isTighter = (sign: number) => (bound: string) =>
    bound in reader && !(sign * Number(reader[bound]) <= sign * Number(writer[bound]));
  const bound = LOWER_BOUNDS.find(isTighter(1)) ?? UPPER_BOUNDS.find(isTighter(-1));
  if (bound !== undefined) return `has a stricter ${bound}`;
  const required = new Set(listOf(writer['required']));
  const added = listOf(reader['required']).find((name) => !required.has(name));
  return added === undefined ? undefined : `requires ${shortName(JSON.stringify(added))}`;
}

/** As JSON. Undefined: any value. */
function choicesOf({ const: only, enum: list }: JsonObject): ReadonlySet<string> | undefined {
  const listed = list === undefined ? undefined : listOf(list).map((each) => JSON.stringify(each));
  if (only === undefined) return listed && new Set(listed);
  return new Set([JSON.stringify(only)].filter((each) => listed?.includes(each) ?? true));
}

function typesOfChoices(schema: JsonObject): readonly string[] | undefined {
  const choices = choicesOf(schema);
  return choices && Array.from(choices, (text) => typeOf(parseJsonText(text) as Json));
}

function typeOf(json: Json): string {
  if (json === null) return 'null';
  if (Array.isArray(json)) return 'array';
  return Number.isInteger(json) ? 'integer' : typeof json;
}

function listOf(json: Json | undefined): readonly Json[] {
  if (json === undefined) return [];
  return Array.isArray(json) ? (json as readonly Json[]) : [json];
}

function propertiesOf({ properties }: JsonObject): ReadonlyMap<string, Json | undefined> {
  return new Map(isObject(properties) ? Object.entries(properties) : []);
}

function referencesIn(json: Json | undefined): readonly string[] {
  if (typeof json !== 'object' || json === null) return [];
  return Object.entries(json).flatMap(([name, each]) =>
    name === '$ref' && typeof each === 'string' ? each : referencesIn(each),
  );
}

function undecidable(at: string, what: string): string {
  return `at ${shortName(at, 256)}, ${what} has changed, and the effect of that cannot be decided`;
}
