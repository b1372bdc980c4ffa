/**
 * Programs that write all the time, whatever happens to the store, and record what was acknowledged. Each has keys of
 * its own. The client library repeats what was not answered, so no write may fail. The version of a key shows what was
 * lost and what was applied twice.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient, type KvClientOptions, KvError } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Loops } from './loops.ts';

export interface WritersOptions {
  readonly count?: number;
  /** Each writer has the key `writer-N` below each prefix, and writes them in turn. */
  readonly prefixes?: readonly string[];
  /** Whether every tenth write deletes the key of the write before it. */
  readonly deletes?: boolean;
  /** The pause between two writes of one writer, which leaves CPU for processes that are starting. */
  readonly pauseMs?: number;
  readonly client?: KvClientOptions;
}

export interface Write {
  readonly key: string;
  /** Undefined if the key was deleted. */
  readonly value: string | undefined;
  readonly revision: number;
}

interface RecordedWrite extends Write {
  readonly writer: number;
  /** 0 if the key was deleted. */
  readonly version: number;
  /** The log time of a put. */
  readonly time?: string;
}

const VALUE_BYTES = 128;

export class Writers {
  readonly acknowledged: RecordedWrite[] = [];
  readonly #latest = new Map<string, RecordedWrite>();
  readonly #clients: readonly KvClient[];
  readonly #loops: Loops;
  readonly #abandoned = new AbortController();

  constructor(
    endpoints: string | readonly string[],
    { count = 4, prefixes = [''], deletes = false, pauseMs = 5, client }: WritersOptions = {},
  ) {
    const connect = () => new KvClient(endpoints, { timeout: '30s', ...client });
    const keyOf = (writer: number, turn: number): string =>
      `${prefixes[(writer * 31 + turn) % prefixes.length]}writer-${writer}`;
    this.#clients = Array.from({ length: count }, connect);
    this.#loops = new Loops(count, async (writer, turn) => {
      const write = await (deletes && turn % 10 === 9
        ? this.#delete(writer, keyOf(writer, turn - 1))
        : this.#put(writer, keyOf(writer, turn)));
      this.acknowledged.push(write);
      this.#latest.set(write.key, write);
      if (pauseMs > 0) await sleep(pauseMs);
    });
  }

  /** Resolves when `count` more writes, and all that are now in flight, are acknowledged. */
  async more(count: number): Promise<void> {
    const from = this.acknowledged.length;
    const areAcknowledged = (): boolean => {
      const later = this.acknowledged.slice(from);
      const writers = new Set(later.map(({ writer }) => writer));
      return later.length >= count && writers.size === this.#clients.length;
    };
    await Promise.race([eventually(`${count} more writes`, areAcknowledged), this.#loops.ended]);
  }

  /** Asserts that there were writes, that none has failed, and that the store has the last one of each key. */
  async stop(): Promise<void> {
    await this.#loops.stop();
    expect(this.acknowledged.length).toBeGreaterThan(0);
    for (const { writer, key, value, version } of this.#latest.values()) {
      const found = await this.#clients[writer]!.get(key);
      expect([key, found?.value, found?.version ?? 0]).toEqual([key, value, version]);
    }
  }

  /** Stops the writers of a store that is gone. Their last writes fail, and are not recorded. */
  async abandon(): Promise<void> {
    this.#abandoned.abort();
    await this.#loops.stop().catch((error: unknown) => {
      if (!(error instanceof KvError) && error !== this.#abandoned.signal.reason) throw error;
    });
  }

  async #put(writer: number, key: string): Promise<RecordedWrite> {
    const value = randomBytes(VALUE_BYTES / 2).toString('hex');
    const { signal } = this.#abandoned;
    const request = { key, value, content_type: 'text/plain' };
    const reply = await this.#clients[writer]!.call('Put', request, { signal });
    const version = (this.#latest.get(key)?.version ?? 0) + 1;
    expect(reply).toMatchObject({ key, version });
    return { writer, key, value, version, revision: reply.revision!, time: reply.updated_at! };
  }

  /** Rejects if the key does not exist. */
  async #delete(writer: number, key: string): Promise<RecordedWrite> {
    const { signal } = this.#abandoned;
    const reply = await this.#clients[writer]!.call('Delete', { key, strict: true }, { signal });
    return { writer, key, value: undefined, version: 0, revision: reply.revision! };
  }
}

/** The keys as they were at a revision. The writes of each key must be in order. */
export function keysAt(writes: readonly Write[], revision: number): Record<string, string> {
  const keys = new Map<string, string>();
  for (const { key, value } of writes.filter((write) => write.revision <= revision)) {
    if (value === undefined) keys.delete(key);
    else keys.set(key, value);
  }
  return Object.fromEntries(keys);
}
