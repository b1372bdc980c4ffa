/**
 * Bursts of queries, as after a restart, against a node with little memory or CPU time. Every query
 * must be served. No test limits the time that a burst takes.
 */
import type { IncomingMessage } from 'node:http';
import { amount } from '@kvstore/testing';
import type { Member } from '../support/member.ts';
import { codesOf } from './bursts.ts';
import { PREFIX, times } from './contents.ts';
import { openHttp } from './http-request.ts';
import { addIndexes, putInBatches } from './workload.ts';
import { Stage } from './stage.ts';
import { report, type Trial } from './trial.ts';

const TEST_MS = 600_000;
const TRIES_MAX = 10;

const stage = new Stage();
afterEach(() => stage.clear());

const keyOf = (room: number, message: number) =>
  `${PREFIX}${room}/${String(message).padStart(2, '0')}`;

/** Stores tiny messages, which an index finds by their room. */
async function fill(node: Member, rooms: number, messagesPerRoom: number): Promise<Trial> {
  const trial = stage.trial(node);
  await addIndexes(trial, 1);
  await putInBatches(trial, rooms * messagesPerRoom, (n) => ({
    key: keyOf(n % rooms, Math.floor(n / rooms)),
    json: { tags: [`room${n % rooms}`] },
  }));
  return trial;
}

class LiveQuery {
  readonly #response: IncomingMessage;
  #text = '';

  private constructor(response: IncomingMessage) {
    this.#response = response.on('data', (chunk: Buffer) => (this.#text += chunk.toString()));
  }

  /**
   * Resolves when `key` is delivered. Like a client's query, it has the default time limit, and is
   * opened again if that runs out, as it can on a busy machine.
   */
  static async open({ clients }: Trial, room: number, key: string, more = ''): Promise<LiveQuery> {
    const target = `/api/v1/watch/${PREFIX}?index=tags-0&eq=room${room}&current=true${more}`;
    for (let tries = 1; ; tries++) {
      const response = await openHttp(clients.addresses.rest, { method: 'GET', target });
      const query = new LiveQuery(response);
      stage.defer(() => query.close());
      try {
        return await query.until(key);
      } catch (error) {
        if (tries === TRIES_MAX || !String(error).includes('DEADLINE_EXCEEDED')) throw error;
        report(`the time of the query of room ${room} ran out`);
      }
    }
  }

  /** Rejects if the stream ends before it has delivered the key. */
  until(key: string): Promise<this> {
    return new Promise((resolve, reject) => {
      const check = (): void => {
        if (this.#text.includes(`"${key}"`)) resolve(this);
        else if (this.#response.closed) reject(new Error(`ended without ${key}: ${this.#text}`));
      };
      this.#response.on('data', check).on('close', check);
      check();
    });
  }

  close(): void {
    this.#response.destroy();
  }
}

test(
  'a node with half a core serves 3,000 live queries that open at once, and 900 index queries',
  async () => {
    const ROOMS = 3_000;
    const trial = await fill(await stage.node(512, { cores: 0.5 }), ROOMS, 2);
    const open = (room: number) => LiveQuery.open(trial, room, keyOf(room, 1));
    const queries = await trial.step('live queries', () => Promise.all(times(ROOMS, open)));

    await putInBatches(trial, ROOMS, (room) => ({
      key: keyOf(room, 2),
      json: { tags: [`room${room}`] },
    }));
    await trial.step('a change for each', () =>
      Promise.all(queries.map((query, room) => query.until(keyOf(room, 2)))),
    );

    const ask = (room: number) =>
      trial.clients.send('gRPC', 'IndexQuery', { name: 'tags-0', eq: [`room${room}`] });
    expect(await codesOf(trial, 'index queries', 900, ask)).toEqual(['OK']);
  },
  TEST_MS,
);

test(
  'a node in 256 MiB serves windows that open 100 at a time, and the first ones take little memory',
  async () => {
    const ROOMS = amount(200, 1_000, 200);
    const [AT_A_TIME, LIMIT] = [100, 10];
    /** They take up to 20 MiB, most of it for compiling their code (`compile-early.ts`). */
    const FIRST_WINDOWS_MIB_MAX = 40;
    const node = await stage.node(256);
    await fill(node, ROOMS, 26);
    // Otherwise the windows could reuse memory that the writes have freed.
    expect(await node.stop()).toBe(0);
    await node.restart();
    const trial = stage.trial(node);
    /** The windows begin at the message `first`, because the earlier ones are removed. */
    const open = (fromRoom: number, first: number) =>
      trial.step('open windows', () =>
        Promise.all(
          times(AT_A_TIME, (n) => {
            const lastKey = keyOf(fromRoom + n, first + LIMIT - 1);
            return LiveQuery.open(trial, fromRoom + n, lastKey, `&limit=${LIMIT}`);
          }),
        ),
      );

    const mibBefore = node.anonymousMib;
    const windows = await open(0, 0);
    const addedMib = node.anonymousMib - mibBefore;
    report(`the first windows have added ${Math.round(addedMib)} MiB`);
    expect(addedMib).toBeLessThan(FIRST_WINDOWS_MIB_MAX);

    while (windows.length < ROOMS) windows.push(...(await open(windows.length, 0)));
    await trial.step('remove a message of each window', async () => {
      await trial.clients.require('BatchDelete', { keys: times(ROOMS, (room) => keyOf(room, 0)) });
      await Promise.all(windows.map((window, room) => window.until(keyOf(room, LIMIT))));
    });
    for (const window of windows) window.close();
    for (let room = 0; room < ROOMS; room += AT_A_TIME) await open(room, 1);
  },
  TEST_MS,
);
