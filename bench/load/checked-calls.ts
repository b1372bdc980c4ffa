/** A gRPC put and get for each key, with what their answers must contain. */
import { ProtoWriter } from '../../libs/gateway/api/src/index.ts';
import { keyName, KEYS } from '../systems/dialect.ts';
import type { CheckedCall } from './grpc-streams.ts';
import { SMALL_VALUES } from './values.ts';

export interface KeyCalls {
  readonly path: string;
  readonly calls: readonly CheckedCall[];
}

/** The numbers of these fields are the same in the requests and replies of `Put` and `Get`. */
const Field = { key: 2, value: 3 } as const;
/** A prime, so that steps of this size reach every key, and neighbours are not asked together. */
const STRIDE = 7_919;

/** Each `generation` gives every key another value. */
export function keyCalls(generation: number): { readonly puts: KeyCalls; readonly gets: KeyCalls } {
  const writer = new ProtoWriter();
  const { all } = SMALL_VALUES;
  const fields = Array.from({ length: KEYS }, (_, at) => ({
    key: writer.text(Field.key, keyName(at)).finish(),
    value: writer.bytes(Field.value, all[(at + generation) % all.length] as Buffer).finish(),
  }));
  const puts = fields.map(({ key, value }) => ({
    request: Buffer.concat([key, value]),
    expected: [key],
  }));
  const gets = fields.map(({ key, value }) => ({ request: key, expected: [key, value] }));
  return {
    puts: { path: '/kvstore.v1.KVStore/Put', calls: puts },
    gets: { path: '/kvstore.v1.KVStore/Get', calls: gets },
  };
}

/** Returns a source that goes through the calls in a scattered order, and ends after `seconds`. */
export function scatteredCalls(
  calls: readonly CheckedCall[],
  seconds: number,
): () => CheckedCall | undefined {
  let hasEnded = false;
  setTimeout(() => (hasEnded = true), 1_000 * seconds).unref();
  let at = 0;
  return () => (hasEnded ? undefined : calls[(at = (at + STRIDE) % calls.length)]);
}
