/**
 * The text fields that limit a write. A decoded message cannot tell an empty one from an absent one,
 * so the request is checked as it was sent. Protobuf libraries that leave out empty strings, as those
 * of Go and Python do, send no such field.
 */
import { FieldError } from './field-error.ts';
import { ProtoReader, WireType } from './protobuf/proto-reader.ts';
import type { MessageSchema } from './schema.ts';

const TEXT_GUARDS = new Map([
  ['DeleteRangeRequest', ['prefix', 'start', 'end']],
  ['MirrorDemoteRequest', ['if_cluster']],
]);

/** `valueOf` returns a field as it was sent. Throws `FieldError`. */
export function checkTextGuards(schema: MessageSchema, valueOf: (name: string) => unknown): void {
  const empty = TEXT_GUARDS.get(schema.name)?.find((name) => valueOf(name) === '');
  if (empty === undefined) return;
  throw new FieldError(
    `The field ${empty} is empty, so it would not limit the write: give it a value, or leave it out.`,
  );
}

/** The same for a protobuf message that has been decoded without error. */
export function checkEncodedTextGuards(schema: MessageSchema, bytes: Buffer): void {
  if (!TEXT_GUARDS.has(schema.name)) return;
  const texts = new Map<string, string>();
  const reader = new ProtoReader(bytes);
  for (let number = reader.nextField(); number !== 0; number = reader.nextField()) {
    const field = schema.byNumber.get(number);
    if (field?.type !== 'text') reader.skip();
    else if (reader.matchOrSkip(WireType.bytes)) texts.set(field.name, reader.text());
  }
  checkTextGuards(schema, (name) => texts.get(name));
}
