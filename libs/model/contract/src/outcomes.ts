/**
 * The outcomes of write batches. A gateway's preferred storage (its home) pushes them as soon as it
 * has applied the batches. The gateway can also request them from any storage.
 *
 *   outcomes: u64 session · u16 batches × (u64 batch number · u8 status · u32+batch outcome)
 *
 * A batch outcome is the state machine's own encoding, stored and sent as the same bytes.
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  Field,
  list,
  struct,
  type ValueOf,
} from '@kvstore/std';
import { type BodyFormat, FrameKind } from './frame.ts';

export const OutcomeStatus = {
  /** The bytes are the batch's outcome. */
  decided: 1,
  /** Not applied at or below the query's min index. */
  notApplied: 2,
  /** The session is unknown here: its outcomes are gone. */
  unknownSession: 3,
  /** This storage did not reach the min index in time. */
  behind: 4,
} as const;
export type OutcomeStatus = (typeof OutcomeStatus)[keyof typeof OutcomeStatus];

export interface BatchOutcomeBytes {
  readonly batchNo: number;
  readonly status: OutcomeStatus;
  readonly bytes: Uint8Array;
}

export interface Outcomes {
  readonly session: number;
  readonly batches: readonly BatchOutcomeBytes[];
}

export const OUTCOMES: BodyFormat<Outcomes> = {
  kind: FrameKind.outcomes,
  encode: encodeOutcomesFrame,
  decode: decodeOutcomesFrame,
};

export function encodeOutcomesFrame(outcomes: Outcomes): Uint8Array {
  // The session and the count take 10 bytes. Each batch's number, status and length take 13.
  let bytes = 10;
  for (const each of outcomes.batches) bytes += 13 + each.bytes.length;
  const writer = ByteWriter.pooled(bytes).u64(outcomes.session).u16(outcomes.batches.length);
  for (const each of outcomes.batches) {
    writer.u64(each.batchNo).u8(each.status).bytes32(each.bytes);
  }
  return writer.finish();
}

export function decodeOutcomesFrame(body: Uint8Array): Outcomes {
  const reader = new ByteReader(body);
  const session = reader.u64();
  const batches = reader.list(reader.u16(), () => {
    const batchNo = reader.u64();
    return { batchNo, status: outcomeStatus(reader.u8()), bytes: reader.bytes32() };
  });
  reader.end();
  return { session, batches };
}

const STATUSES = Object.values(OutcomeStatus);

function outcomeStatus(value: number): OutcomeStatus {
  for (const status of STATUSES) if (status === value) return status;
  throw new DecodeError('unknown outcome status');
}

export type OutcomesQuery = ValueOf<typeof OUTCOMES_QUERY>;
const OUTCOMES_QUERY = struct({
  session: Field.u64,
  /** The log index that the storage must have applied before it answers. */
  minIndex: Field.logIndex,
  batches: list(Field.u16, Field.u64),
});

export const { encode: encodeOutcomesQuery, decode: decodeOutcomesQuery } = OUTCOMES_QUERY;
