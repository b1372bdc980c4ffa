/**
 * The values of the change log. The first change of a revision also holds the revision's
 * attribution, if it has one. So that costs no further pair, and is dropped with the history.
 *
 *   [u8 0 · u16+attribution] · identity
 *
 * An identity begins with its namespace, and so never with a zero byte.
 */
import { ByteWriter, type Revision } from '@kvstore/std';
import { AUTHORS_LEVEL } from '../feature-level.ts';
import { changeKey } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import { Scratch } from '../records/scratch.ts';
import type { SystemState } from '../system-state.ts';
import { type Attribution, authorOf, writeAttribution } from './attribution.ts';

const ATTRIBUTED = 0;
const HEADER_BYTES = 3;

/** Knows on whose behalf apply is writing, and builds the first change of each revision. */
export class Attributor {
  readonly #state: SystemState;
  readonly #writer = new ByteWriter(64);
  readonly #scratch = new Scratch();
  #author: string | undefined;
  #message: string | undefined;

  constructor(state: SystemState) {
    this.#state = state;
  }

  /** Attributes the revisions until `endCommand` to the sender of a command. */
  beginCommand(principal: string, message: string | undefined): void {
    this.#author = authorOf(principal);
    this.#message = message;
  }

  endCommand(): void {
    this.#author = undefined;
    this.#message = undefined;
  }

  /** Gives the revisions of `write` another attribution than the command's, or none. */
  as<Result>(attribution: Attribution | undefined, write: () => Result): Result {
    const [author, message] = [this.#author, this.#message];
    this.#author = attribution?.author;
    this.#message = attribution?.message;
    const result = write();
    this.#author = author;
    this.#message = message;
    return result;
  }

  /** The value of a revision's first change. Valid until the next call. */
  firstChange(identity: Uint8Array): Uint8Array {
    const [author, message] = [this.#author, this.#message];
    if ((author ?? message) === undefined || this.#state.featureLevel < AUTHORS_LEVEL)
      return identity;
    const writer = this.#writer.clear();
    writeAttribution(writer, { author, message });
    const { length } = writer;
    const value = this.#scratch.take(HEADER_BYTES + length + identity.length);
    value[0] = ATTRIBUTED;
    value[1] = length >>> 8;
    value[2] = length;
    value.set(writer.view(), HEADER_BYTES);
    value.set(identity, HEADER_BYTES + length);
    return value;
  }
}

/** The identity of the changed key, as a view. */
export function identityOfChange(value: Uint8Array): Uint8Array {
  return value[0] === ATTRIBUTED ? value.subarray(identityOffset(value)) : value;
}

/** The encoded attribution, as a view. Only the first change of a revision can have one. */
export function attributionOfChange(value: Uint8Array): Uint8Array | undefined {
  return value[0] === ATTRIBUTED ? value.subarray(HEADER_BYTES, identityOffset(value)) : undefined;
}

/** The encoded attribution of a revision, which must be above the watermark. */
export function lookUpAttribution(store: OrderedStore, revision: Revision): Uint8Array | undefined {
  const [first] = store.scan({ from: changeKey(revision, 0), to: changeKey(revision, 1) });
  return first && attributionOfChange(first.value);
}

function identityOffset(value: Uint8Array): number {
  return HEADER_BYTES + (((value[1] as number) << 8) | (value[2] as number));
}
