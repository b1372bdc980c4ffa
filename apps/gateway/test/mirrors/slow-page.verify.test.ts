/** A failover gives up on a copy that is `failing`, so a slow page must not leave it in that state. */
import { createServer } from 'node:http';
import { listenLocally } from '@kvstore/testing';
import { MemoryRegion, pair, until } from './pair.test-support.ts';

const tricklingSource = createServer((_request, response) => {
  const timer = setInterval(() => response.write(' '), 100);
  response.on('close', () => clearInterval(timer));
});

afterEach(async () => {
  await MemoryRegion.closeAll();
  tricklingSource.close().closeAllConnections();
});

test('a standby that has failed has no problem any more while a slow page arrives', async () => {
  const [east, west] = await pair();
  east.cutOff();
  await west.shows('state', /failing/);
  west.urls[0] = `http://127.0.0.1:${await listenLocally(tricklingSource)}`;
  await until(async () => (await west.ask({ kind: 'mirror' })).problem === '');
  expect(await west.mirror()).not.toMatchObject({ state: 'failing' });
}, 120_000);
