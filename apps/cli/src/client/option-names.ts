/** Relates the fields of a request to the options that set them. */
import { KvError } from '@kvstore/client';

export function optionNameOf(field: string): string {
  return field.replace(/_seconds$/, '').replaceAll('_', '-');
}

/** Names the option that the user gave for a field in the message, if their names differ. */
export function optionHint(error: unknown, argv: readonly string[]): string[] {
  if (!KvError.is(error)) return [];
  const field = error.details['field'];
  if (typeof field !== 'string' || optionNameOf(field) === field) return [];
  if (!error.message.includes(field)) return [];
  const option = `--${optionNameOf(field)}`;
  return argv.some((word) => word.split('=')[0] === option) ? [`${option} sets ${field}`] : [];
}
