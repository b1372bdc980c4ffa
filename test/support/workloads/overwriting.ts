/** Repeatedly overwrites one key with 300 kB values while the log is archived. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import type { Cluster } from '../cluster.ts';

const VALUE_BYTES = 300_000;
/** 3 MB in total, which is less than the log that is kept for a lagging archive. */
const VALUES_AT_ONCE = 10;
/** The most that one test writes. If the epoch has not changed by then, it never will. */
const BYTES_MAX = 300_000_000;
const TRIES_MAX = 3;

export class Overwriting {
  readonly #cluster: Cluster;
  #version = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get bytes(): number {
    return this.#version * VALUE_BYTES;
  }

  /** Resolves with the epoch when all that was written is archived. */
  async untilArchived(): Promise<number> {
    let epoch = 0;
    await eventually(
      'all is archived',
      async () => {
        const leader = await this.#cluster.leader();
        epoch = await this.#cluster.metric(leader, 'kvstore_event_log_epoch');
        const lag = await this.#cluster.metric(leader, 'kvstore_event_log_lag_entries');
        return epoch > 0 && lag === 0;
      },
      30_000,
    );
    return epoch;
  }

  /** Writes until the log is archived under this epoch. */
  async writeUntil(epoch: number): Promise<void> {
    while ((await this.untilArchived()) < epoch) {
      expect(this.bytes).toBeLessThan(BYTES_MAX);
      for (let i = 0; i < VALUES_AT_ONCE; i++) {
        this.#version += 1;
        const body = valueOf(this.#version);
        const response = await fetch(this.#url, { method: 'PUT', body });
        expect(response.ok).toBe(true);
      }
    }
  }

  /**
   * Repeats `work` if a stream was given up meanwhile. That follows from an election while the epoch changes, as on a
   * busy machine, and the archive then has only the newest part of the log.
   */
  async withoutLoss(work: () => Promise<void>): Promise<void> {
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      const before = await this.#losses();
      await work();
      if ((await this.#losses()) === before) return;
    }
    throw new Error(`a stream was given up in each of ${TRIES_MAX} tries`);
  }

  async #losses(): Promise<number> {
    const each = this.#cluster
      .names('consensus')
      .map((name) => this.#cluster.metric(name, 'kvstore_event_log_losses_total'));
    return (await Promise.all(each)).reduce((sum, losses) => sum + losses);
  }

  /** Asserts that every storage has the last value, with the right version. */
  async expectWhole(): Promise<void> {
    await this.#cluster.untilEqual(60_000);
    const response = await fetch(this.#url);
    expect(response.headers.get('etag')).toBe(`"${this.#version}"`);
    expect(new Uint8Array(await response.arrayBuffer())).toEqual(valueOf(this.#version));
  }

  /** The size of JetStream's files on disk. */
  archiveBytes(): number {
    const store = join(this.#cluster.dataDir, 'nats-1');
    // A missing file counts as 0, because the nats-server may be deleting it.
    const sizeOf = (file: string): number =>
      statSync(join(store, file), { throwIfNoEntry: false })?.size ?? 0;
    const files = readdirSync(store, { recursive: true, encoding: 'utf8' });
    return files.reduce((sum, file) => sum + sizeOf(file), 0);
  }

  get #url(): string {
    return `${this.#cluster.http[0]}/api/v1/keys/one`;
  }
}

function valueOf(version: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(VALUE_BYTES).fill(version);
}
