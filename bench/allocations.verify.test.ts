/**
 * Guards the bytes that a request allocates on the heaps of a real node. One client sends one request
 * at a time, so every batch has one request however busy the machine is. Timers and code that is not
 * compiled yet only add to a sample, so the smallest one counts.
 *
 * The bounds are about one and a half times what a new process needs. Raise one only for a known reason.
 */
import { join } from 'node:path';
import { Member } from '../test/support/member.ts';
import { directoryForAllTests } from '../test/support/test-directory.ts';
import { grpcCaller, restCaller } from './load/calls.ts';
import { prefill } from './load/prefill.ts';
import { runSingleClient } from './load/single-client.ts';
import { countCalls } from './measure/call-counts.ts';
import { Probes } from './measure/probes.ts';
import { sum } from './measure/statistics.ts';
import { threadsOf, totalOf } from './measure/threads.ts';
import { type Operation, Operations, randomKey } from './systems/dialect.ts';
import { kvstoreDialect } from './systems/kvstore-dialect.ts';
import type { System } from './systems/system.ts';

const KIB_MAX: Readonly<Record<'REST' | 'gRPC', Readonly<Record<Operation, number>>>> = {
  REST: { put: 80, get: 45, range: 90, 'rewritten-range': 90, transaction: 120 },
  gRPC: { put: 80, get: 45, range: 80, 'rewritten-range': 80, transaction: 105 },
};
const REQUESTS_PER_SAMPLE = 20;
const SAMPLES_MAX = 30;

const directory = directoryForAllTests();
const probes = new Probes(join(directory.path, 'probes'));
let system: System;

beforeAll(async () => {
  const node = await Member.start({ dataDir: directory.path, env: probes.environment() });
  system = {
    name: 'kvstore',
    title: 'one node',
    dialect: kvstoreDialect(),
    probes,
    processes: () => [{ name: 'node', pid: node.pid }],
    endpoints: () => Promise.resolve({ http: node.rest, grpc: node.grpc }),
    metricsUrls: () => [node.metrics],
  };
  await prefill(system, Operations);
});

describe.each(['REST', 'gRPC'] as const)('over %s', (protocol) => {
  test.each(Operations)('a %s allocates no more than its bound', async (operation) => {
    const caller = await (protocol === 'REST' ? restCaller(system, 1) : grpcCaller(system));
    const bound = KIB_MAX[protocol][operation];
    let least = Infinity;
    try {
      for (let sample = 0; sample < SAMPLES_MAX && least > bound; sample++) {
        const stop = await probes.countAllocations(
          new Set(threadsOf(system).map(({ tid }) => tid)),
        );
        for (let n = 0; n < REQUESTS_PER_SAMPLE; n++) {
          caller.check(operation, await caller.call(operation, randomKey()));
        }
        least = Math.min(least, sum((await stop()).values()) / REQUESTS_PER_SAMPLE / 1024);
      }
    } finally {
      caller.close();
    }
    expect(least).toBeGreaterThan(0);
    expect(least).toBeLessThanOrEqual(bound);
  });
});

// This test runs last, because it deoptimizes the node's code.
test('the functions of a put are counted, also those that were optimized before', async () => {
  const caller = await restCaller(system, 1);
  try {
    const counts = await countCalls(
      system,
      (seconds) => runSingleClient(caller, 'put', seconds),
      1,
    );
    expect(totalOf(counts!.functions)).toBeGreaterThan(300);
    expect(totalOf(counts!.calls)).toBeGreaterThan(totalOf(counts!.functions));
  } finally {
    caller.close();
  }
});
