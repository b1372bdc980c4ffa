/**
 * Checks that each thread of a running cluster loads only the packages that it runs, including
 * through `import()`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Cluster } from '../support/cluster.ts';
import { root } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

/** Preloaded in every thread. Writes a line for each module: the app, the thread, the URL. */
const RECORDER = String.raw`
const { appendFileSync } = require('node:fs');
const thread = require('node:worker_threads').isMainThread ? 'main' : 'thread';
if (thread === 'main') process.env.APP = /(\w+).main[.]js$/.exec(process.argv[1])?.[1];
const app = process.env.APP;
require('node:module').registerHooks({
  load(url, context, next) {
    appendFileSync(__dirname + '/loaded.txt', app + ' ' + thread + ' ' + url + '\n');
    return next(url, context);
  },
});`;

const NEST = '@nestjs/core';
const NATS = '@nats-io/nats-core';
const LARGE = [
  NEST,
  'fastify',
  'typeorm',
  NATS,
  'zod',
  'graphql',
  'yaml',
  'jose',
  'ldapts',
  'ws',
  '@opentelemetry/api',
  '@opentelemetry/sdk-node',
  '@aws-sdk/client-s3',
  'libs/backup',
  'libs/gateway/audit',
  'features/feed/api',
  'features/sinks/worker',
  'features/regions/worker',
  'etcd port',
  'gateway threads',
];

test.each([
  ['nodes', { 'node main': [NEST, 'fastify', 'typeorm'], 'node thread': [] }],
  [
    'services',
    {
      'gateway main': [NEST, 'fastify', NATS],
      'consensus main': [NEST, NATS],
      'storage main': [NEST, 'typeorm', NATS],
    },
  ],
])('in the layout %s, each thread loads only what it runs', async (layout, expected) => {
  const recorder = join(directory.path, 'recorder.cjs');
  writeFileSync(recorder, RECORDER);
  const cluster = await Cluster.start({
    dataDir: join(directory.path, 'data'),
    args: ['--layout', layout, '--nodes', '1'],
    env: { NODE_OPTIONS: `--require ${recorder}` },
  });
  const put = await fetch(`${cluster.http[0]}/api/v1/keys/a`, { method: 'PUT', body: 'a' });
  expect(put.status).toBe(201);
  const lines = readFileSync(join(directory.path, 'loaded.txt'), 'utf8').split('\n');
  expect(await cluster.stop()).toBe(0);
  // Checked by file name, because Fastify also loads ajv.
  expect(lines.filter((line) => /validated-writes|schemas.worker/.test(line))).toEqual([]);

  const packagesByChunk = JSON.parse(
    readFileSync(join(root, 'dist/chunks.json'), 'utf8'),
  ) as Record<string, readonly string[]>;
  expect(Object.values(packagesByChunk).flat()).toEqual(
    expect.arrayContaining(['etcd port', 'gateway threads']),
  );
  for (const [thread, packages] of Object.entries(expected)) {
    const files = lines.filter((line) => line.startsWith(thread)).map((line) => basename(line));
    const loaded = files.flatMap((file) => packagesByChunk[file] ?? []);
    expect(loaded).toContain('libs/model/contract');
    expect([thread, LARGE.filter((name) => loaded.includes(name))]).toEqual([thread, packages]);
  }
});
