/**
 * The conditions and bounds of writes. Unlike other options, one that is `undefined` is an error:
 * leaving it out would make the write unconditional, or widen a delete.
 */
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

const CONDITION_FIELD = /^(if_|conditions$|compare$|exists$|version$|mod_revision_)/;
const BOUND_FIELD = /^(prefix|start|end|from|to)$/;
const NESTED_FIELD = /^(entries|operations|success|failure|conditions)$/;
const checkNamed = guard(() => undefined);

/** Checks the guards of an API request, which would otherwise be dropped when it is encoded. */
export function checkGuards(operation: string, request: unknown): void {
  const hasBounds = /Delete|^SchemaSet/.test(operation);
  for (const [name, value] of Object.entries(request ?? {})) {
    if (CONDITION_FIELD.test(name) || (hasBounds && BOUND_FIELD.test(name)))
      checkNamed(value, name);
    if (isEmptyGuard(operation, name, value))
      throw invalid(`${name} is empty: give it a value, or omit it`);
    if (NESTED_FIELD.test(name)) for (const item of [value].flat()) checkGuards(operation, item);
  }
}

function isEmptyGuard(operation: string, name: string, value: unknown): boolean {
  if (name === 'mod_revision_in') return (value as readonly number[]).length === 0;
  // A list of conditions may be empty, because a program collects it.
  if (name === 'conditions')
    return !Array.isArray(value) && Object.keys(value as object).length === 0;
  if (value !== '') return false;
  return name === 'if_cluster' || (operation === 'DeleteRange' && BOUND_FIELD.test(name));
}
