/** The declaration of one option, and the functions with which a topic declares its options. */
import { type OptionType, secret } from './option-type.ts';

export interface OptionRow<T> {
  /** Name in the file and base of the flag and the variable: `http_port`. */
  readonly key: string;
  /** The mapping of `kvstore.yaml` that holds it, as `a.b` if it is within another; undefined: the top level. */
  readonly section: string | undefined;
  /** Its name in that mapping, if it differs from the key. */
  readonly nameInSection?: string;
  readonly type: OptionType<T>;
  /** As a user would write it; undefined: no default, the option may stay unset. */
  readonly default: string | undefined;
  /** Never on a command line, where every process of the machine can read it. */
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

/** An option that is given as a file or a variable, never as the value of a flag. */
export function secretRow(key: string, doc: string): OptionRow<string> {
  return { key, section: undefined, type: secret, default: undefined, secret: true, doc };
}

/** An option of the storage engine, in the section `badger_config`. */
export function badgerRow<T>(
  key: string,
  type: OptionType<T>,
  defaultText: string,
  doc: string,
): DefaultedRow<T> {
  return { ...row(key, type, defaultText, doc), section: 'badger_config' };
}

/** Places an option in a section of `kvstore.yaml`. */
export function within(section: string, nameInSection: string) {
  return { section, nameInSection };
}
