/**
 * Writes an entry as JSON in pieces, through a shared `JsonWriter`. Used if the value is long, or
 * is embedded as JSON instead of as a string.
 */
import {
  type Draft,
  type Entry,
  jsonParts,
  type JsonWriter,
  type MessageSchema,
  operationOf,
  PIECE_BYTES_MIN,
  type ValueForm,
} from '@kvstore/api';

const ENTRY = operationOf('List').reply.byName.get('entries')?.type as MessageSchema<Entry>;

/**
 * Yields the writer's content whenever it reaches `PIECE_BYTES_MIN`, and leaves the remainder in
 * the writer.
 */
export function* writeLongEntry(
  json: JsonWriter,
  entry: Draft<Entry>,
  form: ValueForm,
): Generator<Buffer> {
  for (const part of jsonParts(ENTRY, entry, form)) {
    json.raw(part);
    if (json.length < PIECE_BYTES_MIN) continue;
    yield json.finish();
    json.clear();
  }
}
