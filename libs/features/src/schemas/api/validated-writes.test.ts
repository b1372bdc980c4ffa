import type { KvCluster } from '@kvstore/cluster-client';
import { failure } from '@kvstore/contract';
import { RejectCode, type WriteRequest } from '@kvstore/state-machine';
import type { StaleSchemas } from './stale-schemas.ts';
import { ValidatedWrites } from './validated-writes.ts';

test('a write waits for a slow read of the schemas as long as its own timeout allows', async () => {
  const readTakesMs = 20_000;
  const written = { kind: 'decided', outcome: { kind: 'put' } };
  const client = {
    query: async (_query: unknown, _options: unknown, timeoutMs: number) =>
      timeoutMs < readTakesMs
        ? failure('DEADLINE_EXCEEDED', 'too slow')
        : { kind: 'answered', result: { definitions: [] } },
    write: async () => written,
  } as unknown as KvCluster;
  const put = {
    kind: 'put',
    namespace: 'default',
    key: Buffer.from('a'),
  } as unknown as WriteRequest;
  const outcome = { kind: 'rejected', code: RejectCode.schemasChanged, actualVersion: 7 };
  const refusal = { kind: 'decided', outcome } as StaleSchemas;
  const writes = new ValidatedWrites(client);
  expect(await writes.retry(put, refusal, performance.now() + 2 * readTakesMs, 0)).toBe(written);
  await writes.validator.close();
});
