/**
 * Runs steps against capped stores, and checks what must hold for every request.
 *
 * Invariants
 *   1. No process dies.
 *   2. The small requests of another client succeed during every step. They have the longest time limit, and their
 *      latency is only reported.
 *   3. A refused write changes nothing.
 *   4. After a kill the store starts with the same keys, and all of them can be deleted.
 *
 * `HEAVY_LOG` names a file that gets a line for each step.
 */
import { appendFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { CappedStore } from './capped-store.ts';
import { type Answer, Clients } from './clients.ts';
import { PREFIX } from './contents.ts';

const BYSTANDER_PAUSE_MS = 20;
/** A connection breaks a moment before the exit of its process is known. */
const EXIT_NOTICE_MS = 1_000;
/** These codes leave the outcome of a write open. UNAVAILABLE does so only on the etcd port. */
const UNDECIDED = new Set(['COMMIT_UNKNOWN', 'UNAVAILABLE']);

interface KeyPage {
  readonly entries?: readonly { readonly key: string; readonly mod_revision: number }[];
  readonly next_cursor?: string;
}

export class Trial {
  clients: Clients;
  readonly #store: CappedStore;
  readonly #all: readonly CappedStore[];
  #steps = 0;

  /** `others` get no requests, and must not die either. */
  constructor(store: CappedStore, ...others: readonly CappedStore[]) {
    this.#store = store;
    this.#all = [store, ...others];
    this.clients = new Clients(store);
    report(`# ${expect.getState().currentTestName}`);
  }

  async step<Result>(title: string, work: () => Promise<Result>): Promise<Result> {
    const beganMs = performance.now();
    const done = new AbortController();
    try {
      const [result, slowestMs] = await Promise.all([
        work().finally(() => done.abort()),
        this.#runBystander(done.signal),
      ]);
      expect(this.#deaths).toHaveLength(0);
      const tookMs = Math.round(performance.now() - beganMs);
      report(`${title}: ${tookMs} ms, bystander ${slowestMs} ms: ${summaryOf(result)}`);
      return result;
    } catch (error) {
      await pause(EXIT_NOTICE_MS);
      const message = [`${title}: ${String(error)}`, ...this.#deaths].join('\n');
      report(`FAILED ${message}`);
      throw new Error(message, { cause: error });
    }
  }

  atomicWrite(title: string, write: () => Promise<Answer>): Promise<Answer> {
    return this.step(title, async () => {
      const before = await this.keys();
      const answer = await write();
      const isRefused = answer.code !== 'OK' && !UNDECIDED.has(answer.code);
      if (isRefused) expect(await this.keys()).toEqual(before);
      return answer;
    });
  }

  /** The start of each key below `PREFIX`, with its revision. */
  async keys(): Promise<readonly string[]> {
    const keys: string[] = [];
    let cursor: string | undefined;
    do {
      const request = { prefix: PREFIX, keys_only: true, limit: 1_000, ...(cursor && { cursor }) };
      const page = await this.clients.require<KeyPage>('List', request);
      for (const entry of page.entries ?? [])
        keys.push(`${entry.key.slice(0, 16)}@${entry.mod_revision}`);
      cursor = page.next_cursor;
    } while (cursor);
    return keys;
  }

  async killAndRestart(): Promise<void> {
    const before = await this.keys();
    this.clients.close();
    await this.#store.restart();
    this.clients = new Clients(this.#store);
    await this.step('read after a kill', async () => expect(await this.keys()).toEqual(before));
  }

  async deleteAll(): Promise<void> {
    await this.step('delete all keys', async () => {
      // A range delete that runs out of time says how far it got, and is asked again.
      let answer: Answer;
      do answer = await this.clients.send('REST', 'DeleteRange', { prefix: PREFIX });
      while (answer.code !== 'OK' && /"deleted":[1-9]/.test(answer.text));
      expect(answer).toMatchObject({ code: 'OK' });
      expect(await this.keys()).toEqual([]);
    });
  }

  get #deaths(): readonly string[] {
    return this.#all.flatMap(({ deaths }) => deaths);
  }

  /** Returns the longest time that a write and a read took together. */
  async #runBystander(done: AbortSignal): Promise<number> {
    const key = `bystander-${this.#steps++}`;
    let slowestMs = 0;
    for (let round = 0; !done.aborted; round++) {
      const beganMs = performance.now();
      await this.clients.require('Put', { key, value: String(round) });
      expect(await this.clients.require('Get', { key })).toBe(round);
      slowestMs = Math.max(slowestMs, performance.now() - beganMs);
      await pause(BYSTANDER_PAUSE_MS, undefined, { signal: done }).catch(() => undefined);
    }
    return Math.round(slowestMs);
  }
}

export function report(line: string): void {
  const file = process.env['HEAVY_LOG'];
  if (file !== undefined) appendFileSync(file, `${line}\n`);
}

/** Counts the answers in the result of a step by their codes. */
function summaryOf(result: unknown): string {
  const answers = [result]
    .flat()
    .filter((each): each is Answer => each instanceof Object && 'code' in each);
  const groups = [...Map.groupBy(answers, ({ code }) => code)].map(([code, same]) => {
    const text = code === 'OK' ? '' : (same[0]?.text ?? '');
    const detail = /"(?:detail|message)": ?"(.*?)",/.exec(text)?.[1] ?? text;
    return `${same.length} ${code} ${detail.slice(0, 200)}`.trim();
  });
  return groups.join(', ');
}
