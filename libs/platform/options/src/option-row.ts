/** The declaration ("row") of a configuration option, and the helpers that create such declarations. */
import { type OptionType, secret } from './option-type.ts';

export interface OptionRow<T> {
  /**
   * The name in the configuration file, such as `http_port`. The flag and the environment variable
   * are derived from it.
   */
  readonly key: string;
  /** The option's section in `kvstore.yaml`, written `a.b` if nested. Undefined for the top level. */
  readonly section: string | undefined;
  /** The option's name in its section, if it differs from the key. */
  readonly nameInSection?: string;
  readonly type: OptionType<T>;
  /** The default as a user would write it. Undefined if the option has no default and may stay unset. */
  readonly default: string | undefined;
  /** A secret is never accepted on the command line, where every process of the machine can read it. */
  readonly secret: boolean;
  readonly doc: string;
}

export interface DefaultedRow<T> extends OptionRow<T> {
  readonly default: string;
}

export const KiB = 1024;
export const MiB = 1024 ** 2;
export const GiB = 1024 ** 3;

/** An option with a default. */
export function row<T>(
  key: string,
  type: OptionType<T>,
  defaultText: string,
  doc: string,
): DefaultedRow<T> {
  return { key, section: undefined, type, default: defaultText, secret: false, doc };
}

/** An option that may stay unset. */
export function optionalRow<T>(key: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return { key, section: undefined, type, default: undefined, secret: false, doc };
}

/** A secret option. Its value comes from a file or an environment variable, never from the command line. */
export function secretRow(key: string, doc: string): OptionRow<string> {
  return { key, section: undefined, type: secret, default: undefined, secret: true, doc };
}

/** An option of the storage engine. Its section, `badger_config`, is named after BadgerDB. */
export function badgerRow<T>(
  key: string,
  type: OptionType<T>,
  defaultText: string,
  doc: string,
): DefaultedRow<T> {
  return { ...row(key, type, defaultText, doc), section: 'badger_config' };
}

/** Returns the fields to spread into a row to place its option in a section of `kvstore.yaml`. */
export function inSection(section: string, nameInSection: string) {
  return { section, nameInSection };
}
