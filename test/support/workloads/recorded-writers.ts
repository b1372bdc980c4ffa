/** Writers at full speed, and the record of their acknowledged writes. Each overwrites keys of its own. */
import { randomBytes, randomUUID } from 'node:crypto';
import { eventually } from '@kvstore/testing';
import { Loops } from './loops.ts';

const WRITERS = 16;
const KEYS_OF_EACH = 25;

export interface RecordedWrite {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  /** Log time. */
  readonly updated_at: string;
}

export class RecordedWriters {
  readonly acknowledged: RecordedWrite[] = [];
  readonly #rest: string;
  readonly #loops: Loops;
  #isStopped = false;

  constructor(rest: string) {
    this.#rest = rest;
    this.#loops = new Loops(WRITERS, (writer, turn) =>
      this.#write(`${writer}/${turn % KEYS_OF_EACH}`, randomBytes(64).toString('hex')),
    );
  }

  /** Resolves when `count` more writes, and all that are now in flight, are acknowledged. */
  async more(count: number): Promise<void> {
    const from = this.acknowledged.length;
    await eventually(`${count} more writes`, () => {
      const later = this.acknowledged.slice(from);
      const writers = new Set(later.map(({ key }) => key.split('/')[0]));
      return later.length >= count && writers.size === WRITERS;
    });
  }

  /** Writes that are still in flight are not recorded. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loops.stop();
  }

  /** The keys as they were at a revision. */
  at(revision: number): Record<string, string> {
    const before = this.acknowledged.filter((write) => write.revision <= revision);
    return Object.fromEntries(before.map(({ key, value }) => [key, value]));
  }

  /** Retries the write until it is acknowledged. */
  async #write(key: string, value: string): Promise<void> {
    const request = { method: 'PUT', body: value, headers: { 'idempotency-key': randomUUID() } };
    while (!this.#isStopped) {
      const told = await fetch(`${this.#rest}/api/v1/keys/${key}`, request)
        .then(async (answer) => ({ ok: answer.ok, write: (await answer.json()) as RecordedWrite }))
        .catch(() => undefined);
      if (told?.ok === true) return void this.acknowledged.push({ ...told.write, value });
    }
  }
}
