import { setImmediate as nextTurn } from 'node:timers/promises';
import type { BatchPutEntry } from '@kvstore/api';
import type { GetRequest } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import type { OperationContext } from '../operation.ts';
import { batchGet, batchPut } from './batch.ts';

/** Runs a linearizable batch whose reads all get `answer`, and returns its last read. */
async function lastRead(answer: Failure): Promise<GetRequest | undefined> {
  const reads: GetRequest[] = [];
  const get = async (request: GetRequest): Promise<Failure> => {
    reads.push(request);
    return answer;
  };
  const context = { kv: { get }, timeoutMs: 1_000 } as unknown as OperationContext;
  const keys = Array.from({ length: 200 }, (_, n) => `key-${n}`);
  await batchGet(
    {
      namespace: '',
      keys,
      consistency: 'LINEARIZABLE',
      min_revision: 3,
      snapshot: false,
      revision: 0,
      time: '',
    },
    context,
  );
  return reads.at(-1);
}

test.each(['NO_LEADER', 'INVALID_ARGUMENT'] as const)(
  'a batch keeps its consistency after its first reads fail with %s',
  async (code) => {
    expect(await lastRead(failure(code, 'Not read.'))).toMatchObject({
      consistency: { kind: 'linearizable' },
      minRevision: 3,
    });
  },
);

test('a batch continues from the revision of its first reads, even if they found no key', async () => {
  const read = await lastRead(failure('KEY_NOT_FOUND', 'No such key.', { extra: { revision: 7 } }));
  expect(read?.consistency).toEqual({ kind: 'session', minRevision: 7 });
});

describe('a batch with in_order', () => {
  const ENTRY: BatchPutEntry = {
    key: 'k',
    value: new Uint8Array(0),
    content_type: '',
    content_encoding: '',
    ttl_seconds: 0,
    tags: {},
    if_version: undefined,
    lease: 0,
    keep_ttl: false,
    delete: false,
  };

  /** Returns when each of five puts began and ended. */
  async function stepsOf(outcomeOf: (n: number) => object): Promise<string> {
    const steps: string[] = [];
    let puts = 0;
    const put = async () => {
      const n = puts++;
      steps.push(`>${n}`);
      await nextTurn();
      steps.push(`<${n}`);
      return outcomeOf(n);
    };
    const client = { refusalOfIdempotencyKey: () => undefined };
    const context = { kv: { put }, client, timeoutMs: 60_000 } as unknown as OperationContext;
    const entries = Array.from({ length: 5 }, () => ENTRY);
    await batchPut(
      { namespace: '', entries, idempotency_key: '', in_order: true, message: '' },
      context,
    );
    return steps.join(' ');
  }

  afterEach(() => jest.restoreAllMocks());

  test.each(['COMMIT_UNKNOWN', 'QUOTA_EXCEEDED', 'OVERLOADED'] as const)(
    'writes one entry at a time, and none after %s',
    async (code) => {
      const steps = await stepsOf((n) => (n === 2 ? failure(code, 'No.') : { revision: n + 1 }));
      expect(steps).toBe('>0 <0 >1 <1 >2 <2');
    },
  );

  test('starts no write after half of its timeout', async () => {
    const now = jest.spyOn(performance, 'now').mockReturnValue(0);
    const steps = await stepsOf((n) => {
      now.mockReturnValue((n + 1) * 20_000);
      return { revision: n + 1 };
    });
    expect(steps).toBe('>0 <0 >1 <1');
  });
});
