import type { Draft } from '../draft.ts';
import { itemWriters } from '../gen/item-writers.ts';
import type { MessageSchema } from '../schema.ts';
import { ProtoWriter } from './proto-writer.ts';
import { SchemaWriters } from './schema-writers.ts';

/** One writer can be shared, because each message is written synchronously. */
const sharedWriter = new ProtoWriter();
const writers = new SchemaWriters(itemWriters);

/**
 * Encodes a message as protobuf. `writeFirst` may write extra fields ahead of `message`; they must
 * have lower field numbers than those in `message`.
 */
export function encodeMessage<M>(
  schema: MessageSchema<M>,
  message: Draft<M>,
  writeFirst?: (writer: ProtoWriter) => void,
): Buffer {
  sharedWriter.clear();
  writeFirst?.(sharedWriter);
  writers.writerFor(schema)(sharedWriter, message);
  return sharedWriter.finish();
}
