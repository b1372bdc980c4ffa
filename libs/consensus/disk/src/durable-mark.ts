/**
 * The durable mark is the sequence number of a log record that is known to be durable. It is
 * unrelated to the leader's marks. Its file has two slots (`slot-file.ts`), of which the one with
 * the higher generation is current.
 *
 * Recovery uses the mark to judge an unreadable record at the end of the log. If the record is at
 * or below the mark, it was once durable and has been damaged since. If it is beyond the mark, it
 * may just be a torn write (`DESIGN.md`, "Crash points").
 *
 * Invariants
 *   1. The mark may lag behind the log, but is never ahead. So a truncation of the log below the
 *      mark must lower it (`reset`).
 *   2. Saves alternate between the two slots, so a torn save leaves the previous mark intact.
 *   3. Opening rewrites the newest slot with the same bytes. That slot may have been only in the
 *      page cache, and must be durable before the other one is overwritten.
 */
import { Field } from '@kvstore/std';
import type { Disk } from '@kvstore/std';
import { LogError } from '@kvstore/sequencer';
import { createSlotFile, joinPath, openSlotFile } from './slot-file.ts';
import type { SlotFile, SlotIdentity } from './slot-file.ts';

export const DURABLE_MARK_FILE = 'durable-mark';

export class DurableMark {
  readonly #slots: SlotFile;
  #nextSlot: 0 | 1;
  #generation: number;
  #sequence: number;

  constructor(slots: SlotFile, nextSlot: 0 | 1, generation: number, sequence: number) {
    this.#slots = slots;
    this.#nextSlot = nextSlot;
    this.#generation = generation;
    this.#sequence = sequence;
  }

  /** Every record up to this one was durable. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Must not be called concurrently. */
  async save(sequence: number): Promise<void> {
    await this.#slots.write(this.#nextSlot, this.#generation + 1, encodeSequence(sequence));
    this.#nextSlot = this.#nextSlot === 0 ? 1 : 0;
    this.#generation += 1;
    this.#sequence = sequence;
  }

  /**
   * Lowers the mark after the log was truncated below its durable end. Saves twice, so that neither
   * slot keeps the old, higher mark.
   */
  async reset(sequence: number): Promise<void> {
    await this.save(sequence);
    await this.save(sequence);
  }

  close(): Promise<void> {
    return this.#slots.close();
  }
}

export async function createDurableMark(
  disk: Disk,
  directory: string,
  label: string,
): Promise<DurableMark> {
  const slots = await createSlotFile(
    disk,
    directory,
    DURABLE_MARK_FILE,
    identityOf(label),
    encodeSequence(0),
  );
  // Both slots of the new file have generation 1 and sequence 0. The first save goes to slot 0.
  return new DurableMark(slots, 0, 1, 0);
}

/** Rejects with LOG_CORRUPT when neither copy can be read. */
export async function openDurableMark(
  disk: Disk,
  directory: string,
  label: string,
): Promise<DurableMark> {
  const path = joinPath(directory, DURABLE_MARK_FILE);
  return openSlotFile(disk, path, identityOf(label), decodeSequence, async (slots, newest) => {
    if (newest === undefined) {
      throw new LogError(
        'LOG_CORRUPT',
        `both copies in ${path} are damaged: how far the log was durable is not known`,
      );
    }
    const { generation, slot, value } = newest;
    // Rewrite the slot unchanged, to make it durable (invariant 3).
    await slots.write(slot, generation, encodeSequence(value));
    return new DurableMark(slots, slot === 0 ? 1 : 0, generation, value);
  });
}

function identityOf(label: string): SlotIdentity {
  return { magic: 'KVLOGMRK', label };
}

export const { encode: encodeSequence, decode: decodeSequence } = Field.u64;
