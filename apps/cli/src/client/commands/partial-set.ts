/** What the `set` commands share that change only the fields that they name. */
import { type Arguments, conflictingOptionsError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { lacksField } from './earlier-release.ts';

/** The value of an option that removes a limit. */
const NONE = 'none';

type Parse = (option: string) => unknown;

/**
 * Builds the fields of a request from the options that were given. `fields` maps each field to its
 * option, and to the parser of that option.
 *
 * The result always has `clear`, even if it is empty. A gateway of 0.6.0 would remove whatever the
 * request does not name, and the unknown field makes it refuse the request instead.
 */
export function namedFields(
  given: Arguments,
  fields: Readonly<Record<string, readonly [option: string, parse: Parse]>>,
): { readonly clear: string[] } {
  const named = Object.entries(fields).filter(([, [option]]) => given.has(option));
  const clear: string[] = [];
  const values: Record<string, unknown> = {};
  for (const [field, [option, parse]] of named) {
    const texts = given.all(option);
    if (!texts.includes(NONE)) values[field] = parse(option);
    else if (texts.length === 1) clear.push(field);
    else throw conflictingOptionsError(`--${option} ${NONE}`, `another --${option}`);
  }
  return { ...values, clear };
}

/** Explains the refusal of a gateway that does not know `clear`, and rethrows any other error. */
export function explainOlderGateway(error: unknown): never {
  if (!lacksField(error, 'clear')) throw error;
  throw new CommandError(
    'nothing was changed: this gateway is older than 0.7.0, and would remove the limits that the command does not name. Name an upgraded gateway with --endpoints',
  );
}
