/** Compiles JSON Schema 2020-12 and draft 7 with ajv. A keyword or format that it does not know is refused, never ignored. */
import { Ajv, type AnySchema, type ErrorObject, type Options } from 'ajv';
import { Ajv2020 } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import { findMember, withOwnEquality } from './inherited-names.ts';
import { below, isObject, type Json, shortName } from './json.ts';
import { unsafeReference } from './references.ts';
import type { Mismatch } from './task.ts';

/** Undefined: the value matches. */
export type Validate = (value: Json) => Mismatch | undefined;

const DRAFT_7 = /^http:\/\/json-schema\.org\/draft-07\/schema#?$/;
const DRAFT_2020 = /^https:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/;
const TEXT_SHOWN_MAX = 256;

const OPTIONS: Options = {
  ...{ strictTypes: false, strictTuples: false, allowMatchingProperties: true, logger: false },
  // Otherwise every object has `constructor`.
  ownProperties: true,
  // Otherwise 19.99 is not a multiple of 0.01.
  multipleOfPrecision: 7,
  // The code of a schema then grows no faster than its text.
  inlineRefs: false,
};

/** Of a schema that `compileNew` has accepted. If another version did, and this one cannot, no value matches. */
export function compile(schema: Json): Validate {
  try {
    const validate = ajvFor(schema, { meta: false, validateSchema: false }).compile(
      schema as AnySchema,
    );
    const tracksNames =
      findMember(schema, (name) => name === 'unevaluatedProperties') !== undefined;
    return (value) => {
      if (validate(value) !== true) return mismatchOf(validate.errors ?? []);
      const path = tracksNames ? findMember(value, (name) => name in Object.prototype) : undefined;
      if (path === undefined) return undefined;
      return mismatchAt(path, 'has a name that cannot be validated beside unevaluatedProperties');
    };
  } catch (error) {
    const detail = `the schema cannot be compiled, and has to be set again: ${messageOf(error)}`;
    return () => ({ pointer: '', detail });
  }
}

/** Returns why the schema cannot be used. */
export function compileNew(schema: Json): string | undefined {
  if (typeof schema !== 'boolean' && !isObject(schema))
    return 'it must be an object, true or false';
  const draft = draftOf(schema);
  if (draft !== undefined && !DRAFT_7.test(draft) && !DRAFT_2020.test(draft)) {
    return '$schema must be https://json-schema.org/draft/2020-12/schema or http://json-schema.org/draft-07/schema#';
  }
  const prototype = findMember(schema, (name) => name === '__proto__');
  if (prototype !== undefined) return `#${shortName(prototype)} has a name that is not supported`;
  try {
    const unsafe = unsafeReference(schema);
    if (unsafe === undefined) ajvFor(schema, {}).compile(schema);
    return unsafe;
  } catch (error) {
    return messageOf(error);
  }
}

/** Why one for each schema: an instance keeps all that it has compiled, and refuses an `$id` that comes twice. */
function ajvFor(schema: Json, more: Options): Ajv {
  const ajv = new (DRAFT_7.test(draftOf(schema) ?? '') ? Ajv : Ajv2020)({ ...OPTIONS, ...more });
  return formats.default(withOwnEquality(ajv), { keywords: false });
}

function draftOf(schema: Json): string | undefined {
  const draft = isObject(schema) ? schema['$schema'] : undefined;
  return draft === undefined || typeof draft === 'string' ? draft : '';
}

function messageOf(error: unknown): string {
  const message = (error as Error).message
    .replace(/^(strict mode|schema is invalid): /, '')
    .replace(' ignored in schema', '')
    .replaceAll(/\bdata\//g, '/');
  return shortName(message, TEXT_SHOWN_MAX);
}

/** The last error is the one that decides. Those before it belong to alternatives. */
function mismatchOf(errors: readonly ErrorObject[]): Mismatch {
  const { instancePath = '', params = {}, message = 'is not valid' } = errors.at(-1) ?? {};
  const given = params as Readonly<Record<string, unknown>>;
  const missing = given['missingProperty'];
  const unknown = given['additionalProperty'] ?? given['unevaluatedProperty'];
  let [path, why] = [instancePath, message];
  if (typeof missing === 'string') [path, why] = [below(path, missing), 'is required'];
  else if (typeof unknown === 'string') [path, why] = [below(path, unknown), 'is not allowed'];
  else if (message === 'boolean schema is false') why = 'is not allowed';
  return mismatchAt(path, why);
}

function mismatchAt(path: string, why: string): Mismatch {
  const pointer = shortName(path, TEXT_SHOWN_MAX);
  return { pointer, detail: `${pointer || 'the value'} ${shortName(why, TEXT_SHOWN_MAX)}` };
}
