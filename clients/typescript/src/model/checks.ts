/**
 * Argument checks, for untyped callers and for constraints that types cannot express. A call is
 * checked before it is batched, so a bad argument fails that call alone. Limits that the store may
 * change are left to the store.
 */
import { KvError } from './errors.ts';
import { remedyFor } from './remedies.ts';

/** Throws `INVALID_ARGUMENT`. `name` identifies the argument or option in the message. */
export interface Rule {
  (value: unknown, name: string): void;
  /** Whether the rule rejects every value. Messages never suggest such an option. */
  readonly isUnsupported?: boolean;
  /** Whether the rule also checks a member that is named but undefined. */
  readonly isGuard?: boolean;
}

export type Rules = Readonly<Record<string, Rule>>;

export function invalid(message: string, cause?: unknown): KvError {
  return new KvError('INVALID_ARGUMENT', message, { cause });
}

export function rule(expected: string, holds: (value: unknown) => boolean): Rule {
  return (value, name) => {
    if (!holds(value)) throw invalid(`${name} must be ${expected}, not ${describeValue(value)}`);
  };
}

/**
 * A rule that rejects an option which this call cannot honour. Ignoring the option would mislead
 * the caller.
 */
export function unsupported(remedy: string): Rule {
  const refuse: Rule = (_value, name) => {
    throw invalid(`this call does not support ${name}: ${remedy}`);
  };
  return Object.assign(refuse, { isUnsupported: true });
}

/** A rule for an option that is checked where it is used. */
export const checkedElsewhere: Rule = () => undefined;

const SHOWN_MAX = 60;

/** Describes a value for an error message. */
export function describeValue(value: unknown): string {
  if (typeof value === 'string') {
    return JSON.stringify(value.length > SHOWN_MAX ? `${value.slice(0, SHOWN_MAX)}…` : value);
  }
  if (typeof value === 'bigint') return `the BigInt ${value}`;
  if (typeof value === 'function' || typeof value === 'symbol') return `a ${typeof value}`;
  if (typeof value !== 'object' || value === null) return String(value);
  const type = typeOf(value);
  // U is left out because of names such as "a Uint8Array" and "a URL".
  return `${/^[AEIO]/.test(type) ? 'an' : 'a'} ${type}`;
}

/**
 * Returns `Map`, `Date`, `Object` and so on. Avoids `instanceof`, because the value may come from
 * another realm.
 */
export function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>> | undefined)?.then === 'function';
}

export const checkBoolean = rule('true or false', (value) => typeof value === 'boolean');
export const checkFunction = rule('a function', (value) => typeof value === 'function');
export const checkArray = rule('an array', Array.isArray);
export const checkObject = rule(
  'an object',
  (value) => Object.prototype.toString.call(value) === '[object Object]',
);
export const checkInteger = rule('an integer within ±(2^53-1)', Number.isSafeInteger);
export const checkCount = rule(
  'an integer from 0 to 2^53-1',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
);

const checkString = rule('a string', (value) => typeof value === 'string');

/** Requires a string that can be encoded as UTF-8. */
export function checkText(value: unknown, name: string): void {
  checkString(value, name);
  if ((value as string).isWellFormed()) return;
  throw invalid(
    `${name} has half of a surrogate pair, which UTF-8 cannot encode: ${describeValue(value)}`,
  );
}

export function checkName(value: unknown, name: string): void {
  checkText(value, name);
  if (value === '') throw invalid(`${name} is empty`);
}

/** Requires a string that is valid as an HTTP header value. */
export const checkPrintable = rule(
  'a string of printable ASCII characters',
  (value) => typeof value === 'string' && /^[\x20-\x7e]*$/.test(value),
);

export function checkOptions(options: unknown, rules: Rules): void {
  checkMembers(options, 'options', rules);
}

export type WithoutNulls<Options> = { [Name in keyof Options]: Exclude<Options[Name], null> };

/** Checks the options of a write, and returns those that are given: null is not, unless it is a guard. */
export function givenOptions<Options extends object>(
  options: Options,
  rules: Rules,
): WithoutNulls<Options> {
  let given = options;
  for (const name in options) {
    if (options[name] === null && !rules[name]?.isGuard) given = { ...given, [name]: undefined };
  }
  checkOptions(given, rules);
  return given as WithoutNulls<Options>;
}

/** Rejects a member without a rule. An undefined member counts as absent, unless it is a guard. */
export function checkMembers(members: unknown, name: string, rules: Rules): void {
  checkObject(members, name);
  for (const member in members as object) {
    const value = (members as Readonly<Record<string, unknown>>)[member];
    const check = Object.hasOwn(rules, member) ? rules[member] : undefined;
    if (check === undefined) {
      const known = Object.keys(rules).filter((each) => rules[each]?.isUnsupported !== true);
      throw invalid(`${name} has no member ${member}: ${remedyFor(member, known)}`);
    }
    if (value !== undefined || check.isGuard === true) check(value, member);
  }
}
