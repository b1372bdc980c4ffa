/** Tests `mirror export` with keys that only the etcd port can write. */
import { MemoryRegion } from '../../apps/gateway/test/mirrors/pair.test-support.ts';
import { ModelSite } from './model-site.ts';

afterEach(() => MemoryRegion.closeAll());

test('the export has every version of the large values of keys that are not UTF-8', async () => {
  const region = await MemoryRegion.start();
  await region.call('PUT', 'keys/small', 'v');
  const put = (key: string, bytes: number) => ({
    request_put: { key: btoa(key), value: btoa('v'.repeat(bytes)) },
  });
  for (const success of [[put('\xfe', 400_001), put('\xff', 400_002)], [put('\xff', 400_003)]]) {
    const url = `http://127.0.0.1:${region.harness.gateway.etcdPort}/v3/kv/txn`;
    const answer = await fetch(url, { method: 'POST', body: JSON.stringify({ success }) });
    expect(await answer.json()).toMatchObject({ succeeded: true });
  }
  await region.mirror('demote');
  expect(await new ModelSite('east', region).exported(1)).toEqual([
    'v',
    '400001 bytes',
    '400002 bytes',
    '400003 bytes',
  ]);
  expect(await region.call('GET', 'changes?large_value=true')).toMatchObject({
    detail: expect.stringContaining('needs a limit of 1'),
  });
});
