/**
 * The schema of a collection, applied to what is read and written. The `key` parameters are full
 * keys, including the collection's prefix, and are used only in error messages.
 *
 * Invariant: a value that may be written can be read again.
 */
import { fingerprintOf, membersOf, refuseMutation } from '../keys/mutations.ts';
import { rule } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import { mayHaveRespelledNumber, respelledDigitsAt } from '../model/json-digits.ts';
import { isSame } from '../model/plain-data.ts';
import { tryParseJson, bytesOf, decodeBytes, encodeValue } from '../model/value.ts';
import {
  andThen,
  type MaybePromise,
  pathOf,
  refuseRespelling,
  type SchemaResult,
  type StandardSchema,
  validateJson,
} from './schema-validation.ts';
import { findStripped, restoreStripped, type Stripped, strippedNames } from './stripped-members.ts';

type Types<Schema extends StandardSchema> = NonNullable<Schema['~standard']['types']>;
export type InputOf<Schema extends StandardSchema> = Types<Schema>['input'];
export type OutputOf<Schema extends StandardSchema> = Types<Schema>['output'];

/** A stored value as it was passed to the schema, and the validation result. */
interface InputAndResult {
  readonly input: unknown;
  readonly result: SchemaResult;
}

export const checkSchema = rule(
  'a Standard Schema, such as a Zod or Valibot schema',
  (value) =>
    typeof (value as Partial<StandardSchema> | undefined)?.['~standard']?.validate === 'function',
);

const UNREADABLE =
  'would not fit its schema when it is read (JSON stores a Date as a string: accept that form, as z.coerce.date() does)';

export class ValueSchema {
  readonly #schema: StandardSchema;

  constructor(schema: StandardSchema) {
    checkSchema(schema, 'the schema');
    this.#schema = schema;
  }

  /** Returns the schema's output for a stored value. */
  async read(entry: Entry): Promise<unknown> {
    return storedOutput(entry, await this.#validateStored(entry.value, entry.contentType));
  }

  /**
   * Throws if the value does not fit the schema, either as given or as it would be read back.
   * Returns a promise only if the schema validates asynchronously.
   */
  checkWrite(key: string, value: unknown, contentType?: string): MaybePromise<void> {
    return andThen(this.#validate(value), (result) => {
      outputOrThrow(key, result);
      const encoded = encodeValue(value, contentType);
      const stored = decodeBytes(bytesOf(encoded), encoded.contentType);
      if (isSame(stored, value)) return undefined;
      return andThen(this.#validateStored(stored, encoded.contentType), (validation) => {
        outputOrThrow(key, validation.result, UNREADABLE);
      });
    });
  }

  /**
   * Applies `change` to the entry's value. Many schemas strip the members that they do not know,
   * such as those that a newer program has written. The result keeps these members.
   */
  async applyChange(entry: Entry, change: (value: unknown) => unknown): Promise<unknown> {
    const { input, result } = await this.#validateStored(entry.value, entry.contentType);
    const output = storedOutput(entry, { input, result });
    const stripped = findStripped(input, output);
    // `stripped.output` is `output` with marks on its nested objects, so that a stripped member can
    // return to its object even if `change` moves that object.
    const argument = stripped === undefined ? output : stripped.output;
    const original = fingerprintOf(argument);
    const members = membersOf(argument);
    const changedValue = await change(argument);
    refuseMutation(argument, changedValue, () => original, members);
    return changedValue === undefined || stripped === undefined
      ? changedValue
      : this.#restoreUnknownMembers(entry.key, changedValue, stripped);
  }

  /**
   * Puts the stripped members back into `changedValue`, but only those that the schema does not
   * know. Suppose that a schema reads `{ name, color }` as `{ title }`. Both members are stripped:
   *   - `color` is unknown to the schema, and must be put back.
   *   - `name` was renamed by a transform. Putting it back could undo a change of `title`.
   *
   * A trial distinguishes the two: adding an unknown member leaves the schema's output unchanged.
   */
  async #restoreUnknownMembers(
    key: string,
    changedValue: unknown,
    stripped: Stripped,
  ): Promise<unknown> {
    const withMembers = (names: Iterable<string>) =>
      restoreStripped(changedValue, stripped, new Set(names));
    const withoutMembers = withMembers([]);
    const intendedOutput = outputOrThrow(key, await this.#validate(withoutMembers));
    const areIgnoredBySchema = async (names: Iterable<string>): Promise<boolean> => {
      const result = await this.#validate(withMembers(names));
      if (result.issues !== undefined) return false;
      if (isSame(result.value, intendedOutput)) return true;
      // The output differs, but the added members may not be the cause: a schema with a random
      // default gives a different output every time. So validate again without the members. If that
      // output differs too, count the members as ignored.
      const repeatedOutput = outputOrThrow(key, await this.#validate(withoutMembers));
      return !isSame(repeatedOutput, intendedOutput);
    };
    const names = new Set(strippedNames(stripped));
    // Try all members at once, and only then one by one.
    if (await areIgnoredBySchema(names)) return withMembers(names);
    const ignored: string[] = [];
    for (const name of names) if (await areIgnoredBySchema([name])) ignored.push(name);
    return withMembers(ignored);
  }

  /**
   * Validates a stored value. If text or bytes fail, they are parsed as JSON and validated again,
   * because JSON may have been stored without its content type.
   */
  #validateStored(input: unknown, contentType: string): MaybePromise<InputAndResult> {
    return andThen(this.#validate(input), (result): MaybePromise<InputAndResult> => {
      if (result.issues === undefined) return { input, result };
      const parsed = tryParseJson(input, contentType);
      if (parsed === undefined) return { input, result };
      return andThen(this.#validate(parsed), (parsedResult) => ({
        input: parsed,
        result: parsedResult,
      }));
    });
  }

  #validate(value: unknown): MaybePromise<SchemaResult> {
    return validateJson(this.#schema, value);
  }
}

function storedOutput(entry: Entry, { input, result }: InputAndResult): unknown {
  const stored = entry.text();
  const checked = mayHaveRespelledNumber(stored)
    ? refuseRespelling(input, result, (path) => respelledDigitsAt(stored, path))
    : result;
  return outputOrThrow(entry.key, checked);
}

function outputOrThrow(
  key: string,
  result: SchemaResult,
  fault = 'does not fit its schema',
): unknown {
  if (result.issues === undefined) return result.value;
  const issues = result.issues.map((issue) => {
    const path = pathOf(issue);
    return path.length === 0 ? issue.message : `${path.join('.')}: ${issue.message}`;
  });
  const detail = `${JSON.stringify(key)} ${fault}: ${issues.join('; ')}`;
  throw new KvError('INVALID_ARGUMENT', detail, { problem: { issues: result.issues } });
}
