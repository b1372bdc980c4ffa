/** Receivers that are slower than their proxy, emptied or replaced, with the installed package. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from 'nats';
import { eventually, freePort, NatsServer, needs } from '@kvstore/testing';
import { hasNginx, Nginx } from '../../../apps/gateway/test-support/nginx.ts';
import { runInstalled, startInstalled } from '../../support/installed-package.ts';
import type { Member } from '../../support/member.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const BACKLOG = 1_000;
const EVENT_MS = 20;
const secret = `whsec_${randomBytes(32).toString('base64')}`;
const stopSteps: (() => unknown)[] = [];
let node: Member;

afterEach(async () => {
  for (const step of stopSteps.splice(0).toReversed()) await step();
  await NatsServer.endAll();
});

async function startNode(destinations: readonly object[], more = {}): Promise<void> {
  const { path: dataDir, remove } = temporaryDirectory();
  const env = { KVSTORE_SINK_DESTINATIONS: JSON.stringify(destinations), ...more };
  node = await startInstalled({ dataDir, env });
  stopSteps.push(remove, () => node.kill());
}

/** A webhook that takes `EVENT_MS` for each event or audit record, and keeps those that it could acknowledge. */
async function startWebhook(headers: OutgoingHttpHeaders = {}) {
  const batches: { readonly path: string; readonly count: number; readonly isLate: boolean }[] = [];
  const server = createServer((request, response) => {
    text(request)
      .then(async (body) => {
        const { length: count } = body.startsWith('[')
          ? (JSON.parse(body) as unknown[])
          : body.trim().split('\n');
        await Promise.race([
          sleep(count * EVENT_MS, undefined, { ref: false }),
          once(response, 'close'),
        ]);
        batches.push({ path: request.url ?? '', count, isLate: response.destroyed });
        response.writeHead(200, headers).end();
      })
      .catch(() => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stopSteps.push(() => server.close().closeAllConnections());
  const batchesOf = (path: string) => batches.filter((batch) => batch.path === path);
  const countOf = (path: string): number =>
    batchesOf(path).reduce((sum, { count, isLate }) => sum + (isLate ? 0 : count), 0);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, batchesOf, countOf };
}

function sink(...words: readonly string[]) {
  return runInstalled(['sink', ...words, '--endpoints', node.rest]);
}

async function put(prefix: string, count: number): Promise<void> {
  const putOne = async (n: number) =>
    (await fetch(node.url(`${prefix}${n}`), { method: 'PUT', body: 'v' })).text();
  for (let from = 0; from < count; from += 100) {
    await Promise.all(
      Array.from({ length: Math.min(100, count - from) }, (_, n) => putOne(from + n)),
    );
  }
}

function untilShown(name: string, pattern: RegExp): Promise<void> {
  let shown = '';
  return eventually(
    () => `${name} shows ${pattern}: ${shown}`,
    async () =>
      pattern.test((shown = await (await fetch(`${node.rest}/api/v1/admin/sinks/${name}`)).text())),
  );
}

test('sinks and the audit log deliver a backlog to a webhook that is slower than its nginx', async () => {
  needs(hasNginx, 'nginx');
  const { url, batchesOf, countOf } = await startWebhook();
  const [nginx, port] = [new Nginx(), await freePort()];
  stopSteps.push(() => nginx.stop());
  await nginx.serve(
    port,
    `server { listen 127.0.0.1:${port}; location / { proxy_pass ${url}; proxy_read_timeout 3s; } }`,
  );
  const free = (kind: string) => ({ type: 'webhook', url: `http://127.0.0.1:${port}/${kind}` });
  const bounded = (kind: string) => ({ ...free(`bounded-${kind}`), max_batch_events: 50 });
  await startNode(
    [
      { ...free('sink'), name: 'free', secret },
      { ...bounded('sink'), name: 'bounded', secret },
    ],
    {
      KVSTORE_AUDIT_EVENTS: 'data_access',
      KVSTORE_AUDIT_DESTINATIONS: JSON.stringify([free('audit'), bounded('audit')]),
    },
  );
  await put('key', BACKLOG);
  for (const kind of ['audit', 'sink']) {
    for (const name of kind === 'sink' ? ['free', 'bounded'] : []) {
      expect(await sink('add', name, name, '--after', '0')).toMatchObject({ code: 0 });
    }
    const paths = [`/${kind}`, `/bounded-${kind}`];
    await eventually(
      `all of the ${kind} arrives`,
      () => paths.every((path) => countOf(path) >= BACKLOG),
      120_000,
    );
    expect(batchesOf(`/${kind}`).some(({ isLate }) => isLate)).toBe(true);
    expect(Math.max(...batchesOf(`/bounded-${kind}`).map(({ count }) => count))).toBe(50);
  }
}, 300_000);

test('a nats-server on an empty disk is a gap, and a purged stream is none', async () => {
  const first = await NatsServer.start({ jetstream: true });
  const { url, port } = first;
  const rules = ['resync', 'stop'];
  await startNode(
    rules.map((name) => ({ name, type: 'jetstream', url, stream: name, subject: name })),
  );
  for (const rule of rules) await sink('add', rule, rule, '--on-gap', rule);
  await put('old', 20);
  for (const rule of rules) await untilShown(rule, /"lag":0/);

  await first.end();
  await NatsServer.start({ jetstream: true, port });
  const nats = await connect({ servers: url });
  stopSteps.push(() => nats.close());
  const { streams } = await jetstreamManager(nats);
  const untilResynced = (name: string, keys: number) =>
    eventually(`${name} has a reset and ${keys} keys`, async () => {
      const info = await streams.info(name).catch(() => undefined);
      return info?.state.messages === 1 + keys;
    });
  await put('new', 1);
  await untilResynced('resync', 21);
  await untilShown('stop', /"lost".*created again/);
  expect(await node.metricsPage()).toMatch(/sink_lost{.*sink="stop".*} 1/);
  expect((await sink('resume', 'stop')).output).toContain('--resync');
  await sink('resume', 'stop', '--resync');
  await untilResynced('stop', 21);

  for (const rule of rules) {
    await untilShown(rule, /"running".*"lag":0/);
    await streams.purge(rule);
    // A new connection checks the stream before its first batch.
    for (const verb of ['pause', 'resume']) await sink(verb, rule);
  }
  await put('last', 1);
  for (const rule of rules) {
    await untilShown(rule, /"running".*"lag":0/);
    expect((await streams.info(rule)).state.messages).toBe(1);
  }
}, 180_000);

test('a webhook with another id is a gap, which the operator can accept', async () => {
  const headers = { 'KV-Receiver-Id': 'first' };
  const { url } = await startWebhook(headers);
  await startNode([{ name: 'hook', type: 'webhook', url, secret }]);
  await sink('add', 'hook', 'hook');
  await put('old', 1);
  await untilShown('hook', /"lag":0/);
  headers['KV-Receiver-Id'] = 'second';
  await put('new', 1);
  await untilShown('hook', /"lost".*KV-Receiver-Id/);
  await sink('resume', 'hook', '--after', '1');
  await untilShown('hook', /"running".*"lag":0/);
}, 180_000);
