/**
 * The conditions and bounds of writes. Unlike other options, one that is `undefined` is an error:
 * leaving it out would make the write unconditional, or widen a delete.
 */
import { OPERATION_MARKS, requestFault } from '../gen/marks.ts';
import { invalid, type Rule } from './checks.ts';

type GuardName =
  'ifRevision' | 'ifVersion' | 'ifExists' | 'prefix' | 'start' | 'end' | 'from' | 'to';

/**
 * The constraint for `Given`, the type of an argument. With it the compiler reports an unknown
 * member also outside of a literal, and a guard that may be undefined also without
 * `exactOptionalPropertyTypes`.
 */
export type Checked<Options, Given> = Options & {
  readonly [Name in keyof Given]: Name extends keyof Options
    ? Name extends GuardName
      ? NonNullable<Options[Name]>
      : unknown
    : never;
};

/** Adds to a rule that the member must have a value if it is named. */
export function guard(check: Rule, remedy = 'give it a value'): Rule {
  const checkGuard: Rule = (value, name) => {
    if (value === undefined || value === null)
      throw invalid(`${name} is ${value}, so it would not limit the write: ${remedy}, or omit it`);
    check(value, name);
  };
  return Object.assign(checkGuard, { isGuard: true });
}

/** Checks the marked fields of an API request, some of which would be dropped when it is encoded. */
export function checkGuards(operation: string, request: unknown): void {
  const fault = requestFault(OPERATION_MARKS[operation] ?? [], request);
  if (fault !== undefined) throw invalid(`${fault.field} ${fault.text}`);
}
