/**
 * Simulates the threads of one node with several gateways, for suites that control the store and
 * its clock. The gateways use real ports, transfers, messages and shared memory, but all run in the
 * test's thread.
 */
import type { Transferable } from 'node:worker_threads';
import type { AccessView } from '@kvstore/cluster-client';
import type { GatewayThread } from '@kvstore/lifecycle';
import { MetricRegistry } from '@kvstore/metrics';
import { Access, openSharedState } from '@kvstore/service';
import { linkedThreads } from '@kvstore/testing';
import type { GatewayOptions } from '../src/gateway-options.ts';
import { Gateway } from '../src/gateway.ts';
import type { PortName } from '../src/threads/ports.ts';
import { sharedAnswers } from '../src/threads/shared-answers.ts';
import { SharedPort } from '../src/threads/shared-port.ts';
import { ThreadConnections } from '../src/threads/thread-connections.ts';

const ANSWER_BYTES = 1024 ** 3;
const GRACE_MS = 1_000;

/** A gateway with its routes, which does not listen yet. */
export async function createGateway(options: GatewayOptions): Promise<Gateway> {
  const gateway = await Gateway.create(options);
  await gateway.http.start(gateway.routes);
  return gateway;
}

/** Returns the gateway of the main thread, and the access rules of all threads as one view. */
export async function createWithThreads(
  options: GatewayOptions,
  count: number,
): Promise<{ readonly gateway: Gateway; readonly access: AccessView }> {
  const { host, log, metrics } = options;
  const [main, ...others] = linkedThreads(count) as [GatewayThread, ...GatewayThread[]];
  const partsOf = async (thread: GatewayThread) => ({
    thread,
    shared: await openSharedState(thread),
    answers: sharedAnswers(options.answers?.bytesPerThread ?? ANSWER_BYTES, thread),
  });
  const gateway = await createGateway({ ...options, ...(await partsOf(main)) });
  const portOf = (name: PortName): SharedPort =>
    new SharedPort(name, {
      thread: main,
      connectionsMax: undefined,
      transfer: (index, socket) => {
        const moved = structuredClone(socket, { transfer: [socket as unknown as Transferable] });
        serving[index - 1]?.connections.serve(name, moved);
      },
      metrics,
      log,
    });
  const ports = { http: portOf('http'), grpc: portOf('grpc'), etcd: portOf('etcd') };
  const serving = await Array.fromAsync(others, async (thread) => {
    const own = {
      access: new Access(log),
      metrics: new MetricRegistry(),
      ...(await partsOf(thread)),
    };
    const gateway = await createGateway({ ...options, ...own });
    const connections = new ThreadConnections(thread, await gateway.createAcceptors());
    return { gateway, connections, access: own.access };
  });
  gateway.threads = {
    notReadyReason: undefined,
    listen: async () => {
      for (const each of serving) each.gateway.startWithoutListening();
      const [http, grpc] = [await ports.http.listen(host, 0), await ports.grpc.listen(host, 0)];
      return { http, grpc, etcd: options.etcd && (await ports.etcd.listen(host, 0)) };
    },
    leave: () => {
      for (const each of serving) each.gateway.reportNotReady();
    },
    close: async () => {
      for (const port of Object.values(ports)) port.close();
      await Promise.all(
        serving.map((each) => each.gateway.close(GRACE_MS, each.connections.untilDrained())),
      );
      for (const each of serving) each.access.stop();
    },
  };
  return { gateway, access: joined([options.access, ...serving.map(({ access }) => access)]) };
}

function joined(views: readonly AccessView[]): AccessView {
  return {
    get revision() {
      return Math.min(...views.map(({ revision }) => revision));
    },
    waitForRevision: async (revision) =>
      void (await Promise.all(views.map((view) => view.waitForRevision(revision)))),
  };
}
