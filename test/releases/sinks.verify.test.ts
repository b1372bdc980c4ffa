/** Sinks that a release has begun continue after the upgrade. */
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import type { CloudEvent } from '../../clients/typescript/examples/sink-copy.ts';
import { jetstreamReceiver } from '../support/peers/broker-receivers.ts';
import { NodeProcess } from '../support/node-process.ts';
import { type Receiver, webhookReceiver } from '../support/peers/sink-receiver.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { releasedNode, RELEASES_WITH_DEFINITIONS } from './fixtures.ts';

const directory = directoryForEachTest();
let hook: Receiver;
let stream: Receiver;

beforeEach(async () => {
  [hook, stream] = [await webhookReceiver(directory.path), await jetstreamReceiver()];
});
afterEach(() => Promise.all([hook.close(), stream.close()]));

async function idsAt(receiver: Receiver): Promise<string[]> {
  return (await receiver.received()).map((json) => (JSON.parse(json) as CloudEvent).id);
}

async function putTwenty(kv: KvClient): Promise<void> {
  for (let n = 0; n < 20; n++) await kv.put(`key-${n % 3}`, `${n}`);
}

async function untilReceived(count: number): Promise<void> {
  for (const receiver of [hook, stream]) {
    await eventually(
      `${count} events have arrived`,
      async () => new Set(await idsAt(receiver)).size >= count,
    );
  }
}

test.each(RELEASES_WITH_DEFINITIONS)(
  '%s: a webhook and a stream get its backlog and what follows, without a gap',
  async (release) => {
    const destinations = [
      { name: 'hook', ...hook.destination },
      { name: 'stream', ...stream.destination },
    ];
    const options = {
      dataDir: directory.path,
      env: { KVSTORE_SINK_DESTINATIONS: JSON.stringify(destinations) },
    };
    const released = await NodeProcess.start({ ...options, program: releasedNode(release) });
    const before = new KvClient(released.rest, { timeout: '60s' });
    for (const { name } of destinations) await before.call('SinkAdd', { name, destination: name });
    await putTwenty(before);
    await untilReceived(20);
    await Promise.all([hook.kill(), stream.kill()]);
    await putTwenty(before);
    await released.kill();

    await Promise.all([hook.restart(), stream.restart()]);
    const after = new KvClient((await NodeProcess.start(options)).rest, { timeout: '60s' });
    await putTwenty(after);
    await untilReceived(60);
    const { changes = [] } = await after.call('Changes', { after: '0' });
    const ids = changes.map(({ id }) => id);
    expect([...new Set(await idsAt(hook))]).toEqual(ids);
    // The server drops duplicates by `Nats-Msg-Id`, so this shows that both versions send the same
    // id.
    expect(await idsAt(stream)).toEqual(ids);
  },
);
