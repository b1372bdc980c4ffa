/**
 * Keeps the JSON text of one HTTP answer within that answer's memory budget. The executor writes
 * the text, and reports its size here.
 *
 * GraphQL aliases and JSON escapes can make the text far larger than the data that was read, so its
 * size is counted while it is written. Long stored values and the entries
 * of a listing are deferred: the text holds only a placeholder, which is replaced piece by piece
 * while the answer is sent.
 *
 * Slow work on a large value (`runLongStep`) takes its temporary memory from the same budget.
 */
import { type Encoding, JsonWriter, SLICE_BYTES } from '@kvstore/api';
import { type Failure, failure, FailureException } from '@kvstore/contract';
import type { AnswerMemory } from '@kvstore/service';
import { Semaphore } from '@kvstore/std';
import { ownTurn } from '../http/own-turn.ts';
import { RawJson, type TextMeter } from './execution/execute.ts';
import { type DeferredJson, tryWriteText, writeText, writeValue } from './deferred-json.ts';

/** Encloses the index of a deferred part. JSON text never has this character unescaped. */
const PLACEHOLDER_DELIMITER = '\0';
/**
 * Values up to this size are copied into the text. A longer one is written faster from its bytes
 * than by way of a string.
 */
const SHORT_BYTES_MAX = 256;
/**
 * The estimated memory per character of text: up to two bytes, plus an allowance for the copy made
 * when strings are joined.
 */
const CHARACTER_BYTES = 3;
/** Memory for the text is reserved in steps of at least this size. */
const RESERVATION_BYTES_MIN = 96 * 1024;

/** All answers share this writer, so its output must be taken before each `yield`. */
const writer = new JsonWriter();

export class AnswerText implements TextMeter {
  /** Whether the budget had no room for the text counted so far. `waitForRoom` resets it. */
  isFull = false;
  /**
   * Set once a mutation has begun. An error for lack of memory must then not claim that nothing was
   * written.
   */
  hasMutationBegun = false;
  readonly #memory: AnswerMemory;
  readonly #deadlineMs: number;
  readonly #deferred: DeferredJson[] = [];
  #unreservedBytes = 0;
  #longSteps: Semaphore | undefined;
  #pendingReservation: Promise<void> | undefined;

  constructor(memory: AnswerMemory, deadlineMs: number) {
    this.#memory = memory;
    this.#deadlineMs = deadlineMs;
  }

  /**
   * Charges new text to the budget. Sets `isFull` if the budget has no room, and the writer must
   * then await `waitForRoom`.
   */
  countCharacters(characters: number): void {
    this.#unreservedBytes += characters * CHARACTER_BYTES;
    if (this.#unreservedBytes < RESERVATION_BYTES_MIN || this.isFull) return;
    if (this.#memory.tryReserve(this.#unreservedBytes)) this.#unreservedBytes = 0;
    else this.isFull = true;
  }

  /**
   * Waits until the text counted so far is reserved in the budget. If the reservation is refused,
   * this call and all later ones reject with the same error.
   */
  waitForRoom(): Promise<void> {
    const bytes = this.#unreservedBytes;
    this.#pendingReservation ??= this.#reserve(bytes).then(() => {
      this.#unreservedBytes -= bytes;
      this.#pendingReservation = undefined;
      this.isFull = false;
    });
    return this.#pendingReservation;
  }

  /** Returns a placeholder, or undefined if the value should be copied into the text. */
  defer(bytes: Uint8Array, encoding: Encoding): RawJson | undefined {
    if (bytes.length <= SHORT_BYTES_MAX) return undefined;
    return this.placeholderFor((json) => writeValue(json, bytes, encoding));
  }

  /** `write` runs once or twice while the answer is sent. Its output is not charged to the budget. */
  placeholderFor(write: DeferredJson): RawJson {
    const index = this.#deferred.length;
    this.#deferred.push(write);
    return new RawJson(`${PLACEHOLDER_DELIMITER}${index}${PLACEHOLDER_DELIMITER}`);
  }

  /**
   * Runs `work` in its own event loop turn, with `bytes` of temporary memory. Rejects with
   * `FailureException`.
   */
  runLongStep<Result>(bytes: number, work: () => Result): Promise<Result> {
    this.#longSteps ??= new Semaphore(1);
    return this.#longSteps.run(async () => {
      if (this.isFull) await this.waitForRoom();
      await this.#reserve(bytes);
      try {
        await ownTurn();
        return work();
      } finally {
        this.#memory.release(bytes);
      }
    });
  }

  /**
   * Yields `json` with its placeholders expanded. Each piece but the last has at least
   * `PIECE_BYTES_MIN` bytes.
   */
  *pieces(json: string): Generator<Buffer> {
    if (this.#deferred.length === 0 && json.length <= SLICE_BYTES) {
      yield Buffer.from(json);
      return;
    }
    writer.clear();
    let at = 0;
    for (;;) {
      const opening = json.indexOf(PLACEHOLDER_DELIMITER, at);
      if (opening === -1) break;
      if (!tryWriteText(writer, json, at, opening))
        yield* writeText(writer, json.slice(at, opening));
      const closing = json.indexOf(PLACEHOLDER_DELIMITER, opening + 1);
      const write = this.#deferred[Number(json.slice(opening + 1, closing))] as DeferredJson;
      yield* write(writer);
      at = closing + 1;
    }
    if (!tryWriteText(writer, json, at, json.length)) yield* writeText(writer, json.slice(at));
    yield writer.finish();
  }

  async #reserve(bytes: number): Promise<void> {
    const refusal = await this.#memory.reserve(bytes, this.#deadlineMs - performance.now());
    if (refusal !== undefined)
      throw new FailureException(this.hasMutationBegun ? asCommitUnknown(refusal) : refusal);
  }
}

function asCommitUnknown({ detail }: Failure): Failure {
  return failure(
    'COMMIT_UNKNOWN',
    `The mutation may have been applied, but its result cannot be returned. ${detail}`,
  );
}
