/**
 * Runs a Standard Schema on JSON, and gives it a `bigint` where it wants one. JSON has one kind of
 * number, so `5n` is read back as `5`, and `1234567890123456800` as a float, of which `BigInt` would
 * make …768.
 */
import { isThenable } from '../model/checks.ts';
import { isRecord } from '../model/plain-data.ts';

/** The Standard Schema interface. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

export type SchemaResult<Output = unknown> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

export interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
  /** Set by this client on an issue whose message already says what to do. */
  readonly hasRemedy?: true;
}

export type MaybePromise<Value> = Value | Promise<Value>;

export const STORE_AS_STRING = 'store it as a string, with quotes in JSON or YAML';

/** Stops the walks on a cycle. */
const DEPTH_MAX = 32;

/**
 * Returns a promise only if the schema does. Each round converts at least one more number. There may
 * be several, because some schemas stop at their first issue.
 */
export function validateJson(schema: StandardSchema, input: unknown): MaybePromise<SchemaResult> {
  return andThen(schema['~standard'].validate(input), (result) => {
    const converted = withBigInts(input, result);
    if (converted === undefined) return result;
    return andThen(validateJson(schema, converted), (again) => {
      if (again.issues === undefined) return again;
      if (result.issues === undefined) return result;
      // The first messages are about the value as it is stored.
      const stillRefused = new Set(again.issues.map(placeOf));
      const issues = result.issues.filter((issue) => stillRefused.has(placeOf(issue)));
      return issues.length === 0 ? again : { issues };
    });
  });
}

/**
 * Refuses a text that the schema has made of a number, if the number is stored with other digits:
 * `z.coerce.string()` makes '1.1' of the version 1.10. `digitsAt` returns such digits.
 */
export function refuseRespelling(
  input: unknown,
  result: SchemaResult,
  digitsAt: (path: readonly string[]) => string | undefined,
): SchemaResult {
  if (result.issues !== undefined) return result;
  const issuesIn = (given: unknown, output: unknown, path: readonly string[]): Issue[] => {
    const digits = typeof given === 'number' && output === String(given) && digitsAt(path);
    if (digits) {
      const message = `the number ${digits} would be read as "${String(given)}": ${STORE_AS_STRING}`;
      return [{ message, path, hasRemedy: true }];
    }
    if (!childrenOf(given, path.length) || !childrenOf(output, path.length)) return [];
    return Object.entries(given as object).flatMap(([name, child]) =>
      issuesIn(child, Reflect.get(output as object, name), [...path, name]),
    );
  };
  const issues = issuesIn(input, result.value, []);
  return issues.length === 0 ? result : { issues };
}

/** Like `then`, but runs `step` synchronously if `value` is not a promise. */
export function andThen<Value, Result>(
  value: MaybePromise<Value>,
  step: (value: Value) => MaybePromise<Result>,
): MaybePromise<Result> {
  return isThenable(value) ? Promise.resolve(value).then(step) : step(value);
}

export function pathOf({ path = [] }: Issue): readonly string[] {
  return path.map((part) => String(typeof part === 'object' ? part.key : part));
}

const placeOf = (issue: Issue): string => JSON.stringify(pathOf(issue));

/**
 * Converts each integer that the schema has refused, or has made a `bigint` with other digits.
 * Returns undefined if there is none.
 */
function withBigInts(input: unknown, result: SchemaResult): unknown {
  if (result.issues === undefined && !hasLargeNumber(input)) return undefined;
  const refused = new Set(result.issues?.map(placeOf));
  const outputs = new Set(result.issues === undefined ? leavesOf(result.value) : []);
  let hasChanged = false;
  const convert = (value: unknown, path: readonly string[]): unknown => {
    if (path.length === DEPTH_MAX) return value;
    if (Array.isArray(value)) return value.map((item, i) => convert(item, [...path, String(i)]));
    if (isRecord(value)) {
      const names = Object.keys(value);
      return Object.fromEntries(names.map((name) => [name, convert(value[name], [...path, name])]));
    }
    // A float prints the digits that it was read from, unless it prints an exponent.
    if (typeof value !== 'number' || !/^-?\d+$/.test(String(value))) return value;
    const isRounded = !Number.isSafeInteger(value) && outputs.has(BigInt(value));
    if (!isRounded && !refused.has(JSON.stringify(path))) return value;
    hasChanged = true;
    return BigInt(String(value));
  };
  const converted = convert(input, []);
  return hasChanged ? converted : undefined;
}

function hasLargeNumber(value: unknown, depth = 0): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return childrenOf(value, depth)?.some((child) => hasLargeNumber(child, depth + 1)) === true;
}

function leavesOf(value: unknown, depth = 0): readonly unknown[] {
  return childrenOf(value, depth)?.flatMap((child) => leavesOf(child, depth + 1)) ?? [value];
}

function childrenOf(value: unknown, depth: number): readonly unknown[] | undefined {
  const isParent = typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
  return isParent && depth < DEPTH_MAX ? Object.values(value) : undefined;
}
