/** Only an answer of the store counts as a success. */
import { KvClient } from '@kvstore/client';

test.each([
  ['a login page', '<h1>Sign in</h1>'],
  ['an empty page', ''],
  ['a JSON page', '{"status":"ok","version":1,"revision":"5aa8b6e"}'],
  ['null', 'null'],
])('no call succeeds with %s', async (_page, body) => {
  const fetch = () => Promise.resolve(new Response(body));
  await using kv = new KvClient('store.invalid', { fetch, retry: false });
  const work = jest.fn();
  const calls = {
    COMMIT_UNKNOWN: [
      () => kv.put('k', 1),
      () => kv.delete('k'),
      () => kv.patch('k', {}),
      () => kv.increment('k'),
      () => kv.withLock('lock', work),
      () => kv.call('UserDelete', { username: 'ada' }),
    ],
    UNAVAILABLE: [() => kv.get('k'), () => kv.getMany(['a', 'b']), () => kv.listPage('')],
  };
  const message = expect.stringContaining('did not come from the store');
  for (const [code, each] of Object.entries(calls))
    for (const call of each) await expect(call()).rejects.toMatchObject({ code, message });
  expect(work).not.toHaveBeenCalled();
});

test.each(['http://a/api/v1', 'a/api/v1/', 'a'])(
  '%s is the address of a gateway',
  async (address) => {
    const fetch = jest.fn((_url: string) => Promise.resolve(Response.json({ revision: 1 })));
    await new KvClient(address, { fetch }).put('k', 1);
    expect(fetch.mock.calls[0]?.[0]).toMatch(/^http:\/\/a\/api\/v1\/keys\/k\?/);
  },
);
