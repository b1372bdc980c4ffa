/** Schemas reach a standby, which copies values without validating them, and enforces the schemas once it is promoted. */
import { pair, MemoryRegion } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

test('a standby gets schemas and the values that do not match them', async () => {
  const [primary, standby] = await pair();
  const set = (prefix: string, schema: object) =>
    primary.call('PUT', 'admin/schema?timeout=60s', { prefix, schema: JSON.stringify(schema) });
  await set('gone/', { type: 'null' });
  await standby.catchUp(primary);
  await primary.call('PUT', 'keys/u/old', 'no JSON');
  await set('u/', { maximum: 1 });
  await set('u/', { maximum: 2 });
  await primary.call('DELETE', 'admin/schema?prefix=gone/');
  await primary.call('PUT', 'keys/u/new?timeout=60s', '2');
  expect(await standby.call('PUT', 'keys/u/a', '3')).toMatchObject({ code: 'NOT_PRIMARY' });
  expect(await standby.mirror('promote')).toMatchObject({ role: 'primary' });

  expect([await standby.text('u/old'), await standby.text('u/new')]).toEqual(['no JSON', '2']);
  expect(await standby.call('GET', 'admin/schemas')).toMatchObject({
    schemas: [{ prefix: 'u/', version: 2, oldest_version: 1 }],
  });
  const put = (key: string) => standby.call('PUT', `keys/${key}?timeout=60s`, '3');
  expect(await put('u/a')).toMatchObject({ code: 'SCHEMA_VIOLATION', schema_version: 2 });
  expect(await put('gone/a')).toMatchObject({ version: 1 });
});
