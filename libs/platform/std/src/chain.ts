/**
 * The hash chain over the log: `chain(i) = H(chain(i-1), term, index, kind, body)`.
 *
 * If two logs have the same chain at an index, they are equal up to it, as far as the hash can
 * tell. So comparing one number replaces comparing the logs. The chain detects divergence and
 * corruption, not forgery: frames are authenticated by their MAC. It has 53 bits, from two XXH32
 * with different seeds, so that it is an exact JavaScript number.
 */
import { createXXHash32, type IHasher } from 'hash-wasm';
import { chain, type Chain, type LogIndex, type Term } from './identity.ts';
import { xxh32 } from './xxh32.ts';

const SEED_LOW = 0x6b76_7331;
const SEED_HIGH = 0x6c6f_6731;
/** Below this size, JavaScript is faster than a copy into the memory of WebAssembly. */
const HASHER_BYTES_MIN = 512;
/** A hasher has a fixed seed, so the other users of XXH32 cannot share one. */
const lowHasher = await createXXHash32(SEED_LOW);
const highHasher = await createXXHash32(SEED_HIGH);
/**
 * A reused buffer for the hash input: previous chain, index, term, kind, body length and two hashes
 * of the body.
 */
const header = new Uint8Array(37);
const view = new DataView(header.buffer);

function putU64(at: number, value: number): void {
  view.setUint32(at, Math.floor(value / 0x1_0000_0000));
  view.setUint32(at + 4, value >>> 0);
}

function putHash(at: number, body: Uint8Array, seed: number, hasher: IHasher): void {
  if (body.length < HASHER_BYTES_MIN) view.setUint32(at, xxh32(body, seed));
  else header.set(hasher.init().update(body).digest('binary'), at);
}

/** The chain after an entry. `previous` is the chain before it. */
export function nextChain(
  previous: Chain,
  index: LogIndex,
  term: Term,
  kind: number,
  body: Uint8Array,
): Chain {
  putU64(0, previous);
  putU64(8, index);
  putU64(16, term);
  view.setUint8(24, kind);
  view.setUint32(25, body.length);
  putHash(29, body, SEED_LOW, lowHasher);
  putHash(33, body, SEED_HIGH, highHasher);
  const low = xxh32(header, SEED_LOW);
  const high = xxh32(header, SEED_HIGH) & 0x1f_ffff;
  return chain(high * 0x1_0000_0000 + low);
}
