/** Bursts of queries, as after a restart, against a node in 512 MiB. Every query must be served. */
import { codesOf } from './bursts.ts';
import { PREFIX, times } from './contents.ts';
import { openHttp } from './http-request.ts';
import { addIndexes, putAll } from './scene.ts';
import { Stage } from './stage.ts';
import type { Trial } from './trial.ts';

const KEYS = 2_000;
const TAGS = 20;
const TEST_MS = 600_000;

const stage = new Stage();
let trial: Trial;

beforeEach(async () => {
  trial = stage.trial(await stage.node(512));
  await addIndexes(trial, 1);
  await putAll(trial, KEYS, (n) => ({
    key: `${PREFIX}${n}`,
    value: JSON.stringify({ tags: [`t${n % TAGS}`, `only${n}`] }),
  }));
}, TEST_MS);
afterEach(() => stage.clear());

test(
  'a capped node serves 900 index queries at once',
  async () => {
    const query = (n: number) =>
      trial.clients.send('gRPC', 'IndexQuery', { name: 'tags-0', eq: [`t${n % TAGS}`] });
    expect(await codesOf(trial, 'index queries', 900, query)).toEqual(['OK']);
  },
  TEST_MS,
);

test(
  'a capped node serves 3,000 live queries that open at once',
  async () => {
    const open = async (n: number): Promise<string> => {
      const tag = `only${n % KEYS}`;
      const target = `/api/v1/watch/${PREFIX}?index=tags-0&eq=${tag}&current=true`;
      const response = await openHttp(trial.clients.addresses.rest, { method: 'GET', target });
      stage.defer(() => response.destroy());
      let text = '';
      return new Promise((resolve) => {
        response.on('data', (chunk: Buffer) => {
          text += chunk.toString();
          if (text.includes(`${PREFIX}${n % KEYS}"`)) resolve('served');
        });
        response.on('close', () => resolve(/"code": ?"(\w+)"/.exec(text)?.[1] ?? text));
      });
    };
    const outcomes = await trial.step('live queries', () => Promise.all(times(3_000, open)));
    expect([...new Set(outcomes)]).toEqual(['served']);
  },
  TEST_MS,
);
