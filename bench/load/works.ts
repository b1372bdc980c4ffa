/**
 * The workloads of the comparison and their load generators: closed loops over REST, gRPC and
 * GraphQL, and one client alone. Both systems get the same keys, values, connections and tools.
 */
import type { Operation } from '../systems/dialect.ts';
import { Operations } from '../systems/dialect.ts';
import { GRAPHQL_OPERATIONS, graphqlValues } from '../systems/graphql-dialect.ts';
import type { System } from '../systems/system.ts';
import type { Teardown } from '../teardown.ts';
import { type Caller, checkReceived, grpcCaller, restCaller } from './calls.ts';
import { grpcBody, runH2load } from './h2load.ts';
import type { Load } from './load.ts';
import { besideWatcher, MIXED_OPERATIONS } from './mixed.ts';
import { runSingleClient } from './single-client.ts';
import type { Tool } from './tool.ts';
import { runWrk, wrkScript } from './wrk.ts';

export const WORK_GROUPS = [
  ...Operations.map((operation) => `rest-${operation}` as const),
  ...Operations.map((operation) => `grpc-${operation}` as const),
  'mixed',
  'graphql',
  'latency',
] as const;
export type WorkGroup = (typeof WORK_GROUPS)[number];

export interface Work {
  /** For example `rest-put`, or `rest-put-1` with a single client. */
  readonly name: string;
  readonly group: WorkGroup;
  readonly kind: 'throughput' | 'one-client';
  readonly protocol: 'rest' | 'grpc' | 'graphql';
  /** `mixed` is the workload of `mixed.ts`. */
  readonly operation: Operation | 'mixed';
}

export function operationsOf({ operation }: Work): readonly Operation[] {
  return operation === 'mixed' ? MIXED_OPERATIONS : [operation];
}

export const REST_CONNECTIONS = 64;
const GRPC_CONNECTIONS = 8;

const combined: readonly Work[] = (['throughput', 'one-client'] as const).flatMap((kind) =>
  (['rest', 'grpc'] as const).flatMap((protocol) =>
    Operations.filter((one) => kind === 'throughput' || one !== 'rewritten-range').map(
      (operation): Work => {
        const name = `${protocol}-${operation}` as const;
        return kind === 'throughput'
          ? { name, group: name, kind, protocol, operation }
          : { name: `${name}-1`, group: 'latency', kind, protocol, operation };
      },
    ),
  ),
);

const overGraphql = GRAPHQL_OPERATIONS.map((operation): Work => ({
  name: `graphql-${operation}`,
  group: 'graphql',
  kind: 'throughput',
  protocol: 'graphql',
  operation,
}));

const aloneOverGraphql = (['put', 'get'] as const).map((operation): Work => ({
  name: `graphql-${operation}-1`,
  group: 'latency',
  kind: 'one-client',
  protocol: 'graphql',
  operation,
}));

const LEASE_GET: Work = {
  name: 'rest-lease-get-1',
  group: 'latency',
  kind: 'one-client',
  protocol: 'rest',
  operation: 'get',
};

const MIXED: Work = {
  name: 'mixed',
  group: 'mixed',
  kind: 'throughput',
  protocol: 'rest',
  operation: 'mixed',
};

/** All workloads, in the order in which they run. */
export const works: readonly Work[] = [
  ...overGraphql,
  ...combined,
  MIXED,
  ...aloneOverGraphql,
  LEASE_GET,
];

export function toolsOf(selected: readonly Work[]): readonly Tool[] {
  const loaded = selected.filter(({ kind }) => kind === 'throughput');
  const tools = loaded.map(({ protocol }): Tool => (protocol === 'grpc' ? 'h2load' : 'wrk'));
  return [...new Set(tools)];
}

export interface WorkLoad {
  readonly load: Load;
  /** A run of its own for the latencies, when the generator cannot measure them at full speed. */
  readonly latencies: Load | undefined;
}

/** `directory` receives the files that the generators read. */
export function workLoad(
  work: Work,
  clientsFactor: number,
  system: System,
  directory: string,
  teardown: Teardown,
): WorkLoad {
  const { operation, protocol } = work;
  const spoken = protocol === 'graphql' ? withGraphql(system) : system;
  if (work.kind === 'one-client' && operation !== 'mixed') {
    const load = oneClient(protocol, operation, work === LEASE_GET ? underLease(system) : spoken);
    return { load, latencies: undefined };
  }
  if (protocol !== 'grpc' || operation === 'mixed') {
    const load = restLoad(
      operationsOf(work),
      clientsFactor * REST_CONNECTIONS,
      spoken,
      directory,
      teardown,
    );
    return { load: work === MIXED ? besideWatcher(system, load) : load, latencies: undefined };
  }
  const body = grpcBody(directory, system.name, system.dialect, operation);
  const h2load =
    (withLatencies: boolean): Load =>
    async (seconds) => {
      const { grpc } = await system.endpoints();
      const scheme = system.shown === undefined ? 'http' : 'https';
      const url = `${scheme}://${grpc}${system.dialect.grpc(operation).path}`;
      const shown = system.shown?.grpc;
      const connections = clientsFactor * GRPC_CONNECTIONS;
      const result = await runH2load(
        { body, url, connections, seconds, withLatencies, shown },
        teardown,
      );
      return checkReceived([operation], system.dialect.values.bytes, result);
    };
  return { load: h2load(false), latencies: h2load(true) };
}

/** The generator sends the operations in turn. */
export function restLoad(
  operations: readonly Operation[],
  connections: number,
  system: System,
  directory: string,
  teardown: Teardown,
): Load {
  const script = wrkScript(directory, system.name, system.dialect, operations);
  return async (seconds) => {
    const { http: url } = await system.endpoints();
    const shown = system.shown?.rest;
    const result = await runWrk({ script, url, connections, seconds, shown }, teardown);
    return checkReceived(operations, system.dialect.values.bytes, result);
  };
}

function withGraphql(system: System): System {
  const { dialect } = system;
  const rest = (operation: Operation, key: string) =>
    dialect.graphql?.(operation, key) ?? dialect.rest(operation, key);
  const restValues = (operation: Operation, body: Buffer) =>
    dialect.graphql === undefined ? dialect.restValues(operation, body) : graphqlValues(body);
  return { ...system, name: `${system.name}-graphql`, dialect: { ...dialect, rest, restValues } };
}

function underLease(system: System): System {
  const { dialect } = system;
  const rest = (_: Operation, key: string) => dialect.leaseGet?.(key) ?? dialect.rest('get', key);
  return { ...system, dialect: { ...dialect, rest } };
}

function oneClient(protocol: Work['protocol'], operation: Operation, system: System): Load {
  return async (seconds) => {
    const caller: Caller = await (protocol === 'grpc' ? grpcCaller(system) : restCaller(system, 1));
    try {
      return await runSingleClient(caller, operation, seconds);
    } finally {
      caller.close();
    }
  };
}
