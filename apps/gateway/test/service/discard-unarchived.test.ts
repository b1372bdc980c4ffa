import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import type { NodeStatus } from '@kvstore/cluster-client';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

test('giving up the unarchived log has an unknown outcome if no member answers', async () => {
  await using harness = await new GatewayHarness().start();
  const kv = new KvClient(harness.address, { retry: false });
  const { revision } = await kv.put('a', 1);
  harness.client.nodes = [{ node: 'node-1' } as NodeStatus];
  await expect(kv.call('Compact', { revision, discard_unarchived: true })).rejects.toMatchObject({
    code: 'COMMIT_UNKNOWN',
  });
});
