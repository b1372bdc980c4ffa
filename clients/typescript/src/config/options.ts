/** The arguments of `kv.config`. */
import type { StandardSchema } from '../collections/schema-validation.ts';
import { checkSchema } from '../collections/value-schema.ts';
import {
  checkBoolean,
  checkFunction,
  checkName,
  checkText,
  invalid,
  type Rules,
} from '../model/checks.ts';
import { checkTimeout, type Duration } from '../model/duration.ts';
import { folderPrefix, type Layer } from '../model/folder.ts';
import { checkSignal } from '../model/options.ts';

export interface ConfigOptions<Value = unknown> {
  /** A Standard Schema for the whole object. Without one, the object has the values as they are stored. */
  readonly schema?: StandardSchema<unknown, Value>;
  /**
   * Builds the value from the entries of each prefix, instead of the merged object and its `schema`.
   * If it throws, the state is invalid.
   */
  readonly parse?: (layers: readonly Layer[]) => Value | Promise<Value>;
  /** Accepts a state in which no prefix has keys. Such a state is otherwise invalid. */
  readonly allowEmpty?: boolean;
  /** A file for the last valid state, from which the program starts if the store does not answer. */
  readonly cacheFile?: string;
  /** How long the start waits for the store. Defaults to the client's timeout. */
  readonly timeout?: Duration;
  /** Ends the start, and later closes the configuration. */
  readonly signal?: AbortSignal;
  /**
   * Called with each error that the configuration outlasts: an invalid value, a start from the cache
   * file, a fault of that file, or a refusal after the start. By default, they are printed.
   */
  readonly onError?: (error: unknown) => unknown;
}

export const CONFIG_RULES: Rules = {
  schema: checkSchema,
  parse: checkFunction,
  allowEmpty: checkBoolean,
  cacheFile: checkName,
  timeout: checkTimeout,
  signal: checkSignal,
  onError: checkFunction,
};

export function prefixesOf(given: string | readonly string[]): readonly string[] {
  const prefixes = Array.isArray(given) ? Array.from<string>(given) : [given as string];
  if (prefixes.length === 0) throw invalid('a configuration needs at least one prefix');
  for (const prefix of prefixes) checkText(prefix, 'a prefix');
  if (prefixes.length > 1 && prefixes.includes(''))
    throw invalid(
      'one of the prefixes is empty, and would add every key: name it, or leave it out',
    );
  return prefixes.map(folderPrefix);
}
