/** Applies the marks of a message's fields to a request. */
import { aboutField } from '@kvstore/std';
import { FieldError } from './field-error.ts';
import { blankOf, requestFault } from './marks.ts';
import type { MessageSchema } from './schema.ts';

type Fields = Readonly<Record<string, unknown>>;

/** `sent` has only the fields that the client has named. Throws `FieldError`. */
export function checkMarks({ marks }: MessageSchema, sent: unknown): void {
  const fault = requestFault(marks, sent);
  if (fault !== undefined) throw new FieldError(aboutField(fault.field, fault.text));
}

/** The fields that the request's `clear` may list. */
export function clearableFields({ fields }: MessageSchema): readonly string[] {
  return fields
    .filter(({ mark }) => mark === 'RIGHT' || mark === 'REMOVABLE')
    .map(({ name }) => name);
}

/**
 * Adds each removable field that is empty or 0 to `clear`, because a decoded message cannot tell it
 * from an absent one. An optional field has its own presence, so 0 is a value there.
 */
export function withEmptyFieldsCleared(schema: MessageSchema, sent: Fields): Fields {
  const clear = sent['clear'] ?? [];
  // The decoder refuses a `clear` that is not a list.
  if (!schema.byName.has('clear') || !Array.isArray(clear)) return sent;
  const emptied = schema.fields.filter(({ name, mark, rule }) => {
    const blank = blankOf(sent[name]);
    return mark === 'REMOVABLE' && rule !== 'optional' && (blank === 'empty' || blank === '0');
  });
  return { ...sent, clear: [...(clear as unknown[]), ...emptied.map(({ name }) => name)] };
}
