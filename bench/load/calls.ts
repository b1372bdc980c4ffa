/** Single calls of a system over REST and gRPC, with their answers checked. */
import { once } from 'node:events';
import { Agent, type ClientRequest, type IncomingMessage, request } from 'node:http';
import { Agent as SecureAgent, request as secureRequest } from 'node:https';
import { getCACertificates } from 'node:tls';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { filledBody, type Operation, RANGE_KEYS, type RestRequest } from '../systems/dialect.ts';
import { sum } from '../measure/statistics.ts';
import type { System } from '../systems/system.ts';
import type { LoadResult, ToolResult } from './load.ts';

/** Rejects when the call fails; `check` verifies the answer. */
export interface Caller {
  call(operation: Operation, key: string): Promise<Buffer>;
  /** Throws unless the answer holds the requested number of values, each as it was written. */
  check(operation: Operation, reply: Buffer): void;
  close(): void;
}

/** Sends prebuilt requests. Rejects when one fails. */
export interface Sender<Request> {
  readonly send: (request: Request) => Promise<Buffer>;
  readonly close: () => void;
}

export interface GrpcRequest {
  readonly path: string;
  readonly message: Buffer;
}

type Server = Pick<System, 'name' | 'shown' | 'endpoints'>;

/** Sends HTTP/1.1 over keep-alive connections. */
export async function restSender(
  system: Server,
  connections: number,
): Promise<Sender<RestRequest>> {
  const { http } = await system.endpoints();
  const options = { keepAlive: true, maxSockets: connections };
  const agent = system.shown === undefined ? new Agent(options) : new SecureAgent(options);
  return {
    send: (request) => exchange(http, agent, request, system.shown?.rest),
    close: () => agent.destroy(),
  };
}

export async function restCaller(system: System, connections: number): Promise<Caller> {
  const { send, close } = await restSender(system, connections);
  return {
    call: (operation, key) => send(system.dialect.rest(operation, key)),
    check: (operation, reply) =>
      assertValues(system, 'REST', operation, system.dialect.restValues(operation, reply)),
    close,
  };
}

/** Sends all calls over one connection. */
export async function grpcSender(system: Server): Promise<Sender<GrpcRequest>> {
  const { grpc } = await system.endpoints();
  const { shown } = system;
  const trusted = Buffer.from(getCACertificates('default').join('\n'));
  const security =
    shown === undefined ? credentials.createInsecure() : credentials.createSsl(trusted);
  // grpc-js would send the address as the server name, which Node.js refuses.
  const client = new Client(
    grpc,
    security,
    shown && { 'grpc.ssl_target_name_override': 'localhost' },
  );
  const metadata = Metadata.fromHttp2Headers({ ...shown?.grpc });
  const same = (bytes: Buffer): Buffer => bytes;
  return {
    send: ({ path, message }) =>
      new Promise((resolve, reject) => {
        client.makeUnaryRequest(path, same, same, message, metadata, (error, reply) => {
          if (error === null && reply !== undefined) resolve(reply);
          else reject(new Error(`${system.name}: ${path} failed`, { cause: error }));
        });
      }),
    close: () => client.close(),
  };
}

export async function grpcCaller(system: System): Promise<Caller> {
  const { send, close } = await grpcSender(system);
  return {
    call(operation, key) {
      const { path, encode } = system.dialect.grpc(operation);
      return send({ path, message: encode(key) });
    },
    check: (operation, reply) =>
      assertValues(system, 'gRPC', operation, system.dialect.grpc(operation).values(reply)),
    close,
  };
}

const VALUES_IN: Readonly<Record<Operation, number>> = {
  put: 0,
  get: 1,
  range: RANGE_KEYS,
  'rewritten-range': RANGE_KEYS,
  transaction: 2,
};

/** Counts responses as errors if too few bytes were received for them to contain their values. */
export function checkReceived(
  operations: readonly Operation[],
  valueBytes: number,
  result: ToolResult,
): LoadResult {
  const { receivedBytes, succeeded, errors, perSecond, latencyMs } = result;
  // Rounded down, because a mix is cut off at any request, and its listings are the last to end.
  const values = Math.floor(sum(operations.map((each) => VALUES_IN[each])) / operations.length);
  const least = values * valueBytes;
  if (receivedBytes >= succeeded * least) return { succeeded, errors, perSecond, latencyMs };
  const whole = Math.floor(receivedBytes / least);
  const lacking = succeeded - whole;
  return {
    succeeded: whole,
    errors: errors + lacking,
    perSecond: (perSecond * whole) / succeeded,
    latencyMs,
  };
}

function assertValues(
  system: System,
  protocol: string,
  operation: Operation,
  values: readonly Buffer[],
): void {
  const isWhole = values.length === VALUES_IN[operation];
  if (isWhole && values.every((value) => system.dialect.values.has(value))) return;
  throw new Error(`${system.name}: a ${operation} over ${protocol} did not answer what was put`);
}

/** Resolves when the head of the answer has arrived. The caller reads and destroys the stream. */
export async function restStream(system: Server, asked: RestRequest): Promise<IncomingMessage> {
  const { http } = await system.endpoints();
  const sent = startRequest(http, false, asked, system.shown?.rest);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  if (response.statusCode === 200) return response;
  response.destroy();
  throw new Error(`${asked.method} ${http}${asked.path} answered ${response.statusCode}`);
}

function exchange(
  http: string,
  agent: Agent,
  asked: RestRequest,
  shown: Readonly<Record<string, string>> | undefined,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const sent = startRequest(http, agent, asked, shown).once('error', reject);
    sent.once('response', (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.once('error', reject);
      response.once('end', () => {
        const reply = Buffer.concat(chunks);
        const status = response.statusCode ?? 0;
        if (status >= 200 && status < 300) return resolve(reply);
        const { method, path } = asked;
        reject(new Error(`${method} ${http}${path} answered ${status}: ${reply.toString()}`));
      });
    });
  });
}

function startRequest(
  http: string,
  agent: Agent | false,
  asked: RestRequest,
  shown: Readonly<Record<string, string>> = {},
): ClientRequest {
  const body = filledBody(asked);
  const headers = {
    ...shown,
    ...(body.length > 0 && { 'content-length': body.length }),
    ...(asked.contentType !== undefined && { 'content-type': asked.contentType }),
  };
  const ask = http.startsWith('https:') ? secureRequest : request;
  return ask(`${http}${asked.path}`, { method: asked.method, agent, headers }).end(body);
}
