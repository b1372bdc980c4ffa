/**
 * The header of a stored sink: the part that the state machine and the restore code read. A sink is
 * a stored definition whose body begins with its mode and its cursor. Only gateways interpret the
 * rest of the body. The cursor is kept here and not in a key, so that advancing it does not itself
 * produce a change for sinks to deliver.
 *
 *   body  u8 mode · u64 cursor · the rest
 */
import { type DefinitionId, readU32, readU64 } from '@kvstore/state-machine';
import { ByteWriter, type Revision } from '@kvstore/std';

export const SINK_KIND = 'feed-sink';
export const SINKS_LEVEL = 11;
/** Another gateway takes over a sink after this much log time without a renewed claim. */
export const SINK_CLAIM_MS = 5_000;
/**
 * The history that a sink has yet to deliver is retained while its lag is within both limits. These
 * values must never change: the state machine uses them, so storages of different releases would
 * otherwise retain different history.
 */
export const HOLD_MAX = { ageMs: 86_400_000, revisions: 10_000_000 } as const;

const MODES = ['active', 'paused', 'restored'] as const;
const HEADER_BYTES = 9;

export interface SinkBody {
  /** `restored`: paused, because the store has started over and the changes at its cursor are gone. */
  readonly mode: (typeof MODES)[number];
  /** Every change up to this revision is delivered. */
  readonly cursor: Revision;
  readonly rest: Uint8Array;
}

export function encodeSinkBody({ mode, cursor, rest }: SinkBody): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES + rest.length);
  return writer.u8(MODES.indexOf(mode)).u64(cursor).raw(rest).finish();
}

/** The body must have passed `whySinkIsInvalid`. `rest` is a view. */
export function decodeSinkBody(body: Uint8Array): SinkBody {
  const mode = MODES[body[0] as number] as SinkBody['mode'];
  return { mode, cursor: readU64(body, 1) as Revision, rest: body.subarray(HEADER_BYTES) };
}

/** Returns the rule that the sink violates, or undefined if it is valid. */
export function whySinkIsInvalid(
  { namespace }: DefinitionId,
  body: Uint8Array,
): string | undefined {
  if (namespace !== '') return 'the id of a sink has no namespace';
  const hasHeader = body.length >= HEADER_BYTES && (body[0] as number) < MODES.length;
  // The upper 32 bits of the cursor must be below 2^21, so that it is a safe integer (below 2^53).
  return hasHeader && readU32(body, 1) < 2 ** 21 ? undefined : 'a sink has a mode and a cursor';
}

/**
 * Returns the body with the mode `restored`, which pauses the sink. A restored store must not write
 * to the original store's receivers until an operator resumes the sink.
 */
export function restoredSink(body: Uint8Array): Uint8Array {
  return encodeSinkBody({ ...decodeSinkBody(body), mode: 'restored' });
}
