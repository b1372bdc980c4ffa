/** Relates the fields of a request to the options that set them. */
import { KvError } from '@kvstore/client';

export function optionNameOf(field: string): string {
  return field.replace(/_seconds$/, '').replaceAll('_', '-');
}

/** Names the option that the user gave for a refused field, if their names differ. */
export function optionHint(error: unknown, argv: readonly string[]): string[] {
  const field = KvError.is(error) ? error.details['field'] : undefined;
  if (typeof field !== 'string' || optionNameOf(field) === field) return [];
  const option = `--${optionNameOf(field)}`;
  return argv.some((word) => word.split('=')[0] === option) ? [`${option} sets ${field}`] : [];
}
