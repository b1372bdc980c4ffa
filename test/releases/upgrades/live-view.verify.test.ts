/** During an upgrade, a load balancer sends a live view to a gateway that does not know `current` yet. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { resuming } from '@kvstore/client/graphql';
import { eventually } from '@kvstore/testing';
import { createClient as createSseClient } from 'graphql-sse';
import { createClient } from 'graphql-ws';
import { NodeProcess } from '../../support/node-process.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { releasedNode } from '../fixtures.ts';

const directory = directoryForEachTest();
const query = `subscription ($from: BigInt) {
  watch(current: true, fromRevision: $from) { revision snapshot { last } events { key } }
}`;

test('a live view waits for an upgraded gateway', async () => {
  const folder = () => mkdtempSync(join(directory.path, 'node-'));
  const released = await NodeProcess.start({
    dataDir: folder(),
    program: releasedNode('2176e1d4'),
  });
  const dataDir = folder();
  const first = await NodeProcess.start({ dataDir });
  let node = first;

  const viewers = [createClient, createSseClient].map((create) => {
    const viewer = { received: '', errors: [] as unknown[], attempts: 0 };
    const url = (): string => {
      if (node === released) viewer.attempts++;
      return `${node.rest}/graphql`;
    };
    const client = resuming(create, { url });
    const sink = {
      next: (result: unknown) => void (viewer.received += JSON.stringify(result)),
      error: (error: unknown) => void viewer.errors.push(error),
      complete: () => undefined,
    };
    client.subscribe({ query }, sink);
    return Object.assign(viewer, { client });
  });
  try {
    await eventually('both are open', () => viewers.every(({ received }) => received !== ''));
    node = released;
    await first.stop();
    await eventually('both were refused', () =>
      viewers.every(({ attempts, errors }) => attempts > 1 || errors.length > 0),
    );
    expect(viewers.flatMap(({ errors }) => errors)).toEqual([]);
    node = await NodeProcess.start({ dataDir });
    await fetch(node.url('upgraded'), { method: 'PUT', body: '1' });
    await eventually('both have the key', () =>
      viewers.every(({ received }) => received.includes('upgraded')),
    );
  } finally {
    for (const { client } of viewers) await client.dispose();
  }
});
