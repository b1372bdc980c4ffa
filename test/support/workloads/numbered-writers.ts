/**
 * Programs that write all the time, whatever happens to the cluster: each overwrites a key of its own with the next
 * number. The client library repeats what was not answered. The version of a key shows what was lost and what was applied
 * twice.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient, type KvClientOptions } from '@kvstore/client';
import type { Cluster } from '../cluster.ts';
import { Loops } from './loops.ts';

/** The pause between two writes of one writer, which leaves CPU for processes that are starting. */
const PAUSE_MS = 5;

export class NumberedWriters {
  readonly #written: number[];
  readonly #loops: Loops;
  readonly #programs: readonly KvClient[];

  constructor(
    cluster: Pick<Cluster, 'http'>,
    programs = 4,
    options: KvClientOptions = {},
    pauseMs = PAUSE_MS,
  ) {
    this.#written = Array.from({ length: programs }, () => 0);
    this.#programs = this.#written.map(
      () => new KvClient(cluster.http, { timeout: '30s', ...options }),
    );
    this.#loops = new Loops(programs, async (program, turn) => {
      const [kv, next] = [this.#programs[program]!, turn + 1];
      expect(await kv.put(`writer-${program}`, String(next))).toMatchObject({ version: next });
      this.#written[program] = next;
      await sleep(pauseMs);
    });
  }

  /** Resolves when all that was acknowledged has been read back; rejects if any writer saw an error. */
  async stop(): Promise<{ readonly writes: number }> {
    await this.#loops.stop();
    for (const [program, written] of this.#written.entries()) {
      const found = await this.#programs[program]?.get(`writer-${program}`);
      expect(found).toMatchObject({ value: String(written), version: written });
    }
    return { writes: this.#written.reduce((sum, each) => sum + each, 0) };
  }
}
