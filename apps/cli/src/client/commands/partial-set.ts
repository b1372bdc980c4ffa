/** What the `set` commands share that change only the fields that they name. */
import { operationOf, type OperationName, requestFault } from '@kvstore/api';
import { type Arguments, conflictingOptionsError, UsageError } from '@kvstore/config';

/** The value of an option that removes a limit. */
const NONE = 'none';

type Parse = (option: string) => unknown;

/**
 * Builds the fields of a request from the options that were given. `fields` maps each field to its
 * option, and to the parser of that option.
 */
export function namedFields(
  operation: OperationName,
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
    if (requestFault(operationOf(operation).request.marks, values) !== undefined)
      throw new UsageError(
        `--${option} ${texts.join(' ')} would limit nothing: give it a value above 0, or ${NONE} to remove the limit`,
      );
  }
  return { ...values, clear };
}
