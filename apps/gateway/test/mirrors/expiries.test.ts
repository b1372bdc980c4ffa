/**
 * A primary restarts after a key has expired. Its sinks and watches are notified of the expiry,
 * unless the primary was replaced.
 */
import { pair, MemoryRegion, until } from './pair.test-support.ts';
import { Receiver } from './receiver.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

/** Resolves while the primary's first request to its standby is still pending. */
async function restartAfter(
  meanwhile: (primary: MemoryRegion, standby: MemoryRegion) => Promise<unknown>,
) {
  const [east, west] = await pair();
  await east.call('PUT', 'admin/sinks/out', { destination: 'pull' });
  await east.call('PUT', 'keys/brief?ttl=1m', 'v');
  await west.catchUp(east);
  west.proxy.blackHole();
  await meanwhile(east, west);
  const watch = await fetch(`${east.url}/api/v1/watch/brief?consistency=eventual`);
  await east.restartFollower();
  east.client.nowMs += 61_000;
  await east.revision();
  return { east, west, watch, receiver: new Receiver() };
}

test('a primary that was replaced reports no expiry, before or after it has learned of its replacement', async () => {
  const { east, west, watch, receiver } = await restartAfter((primary, standby) => {
    // The primary tries every address before it gives up, which leaves the test a minute.
    primary.urls.push(...Array<string>(30).fill(standby.url));
    return standby.mirror('promote', { force: true });
  });
  expect(await east.call('GET', 'changes?sink=out')).toMatchObject({ changes: [{ type: 'put' }] });
  west.proxy.heal();
  const watched = await watch.text();
  expect(watched).toContain('NOT_PRIMARY');
  expect(watched).not.toContain('"expire"');
  await receiver.drain(east);
  expect(receiver.events).toEqual(['put brief']);
  expect(await east.call('GET', 'changes?sink=out')).toMatchObject({ code: 'NOT_PRIMARY' });
});

test('a primary whose standby is unreachable reports the expiry', async () => {
  const { east, west, watch, receiver } = await restartAfter(() => Promise.resolve());
  west.cutOff();
  await receiver.drain(east);
  expect(receiver.events).toEqual(['put brief', 'expire brief']);
  await east.call('PUT', 'keys/brief', 'again');
  const reader = watch.body?.pipeThrough(new TextDecoderStream()).getReader();
  let watched = '';
  await until(async () => (watched += (await reader?.read())?.value).includes('again'));
  await reader?.cancel();
  expect(watched.match(/"type":"\w+"/g)).toEqual(['"type":"expire"', '"type":"put"']);
});
