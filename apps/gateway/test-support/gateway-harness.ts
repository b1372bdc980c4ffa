/**
 * A gateway over a `MemoryKvCluster` on a free port, with helpers that check the properties common
 * to all responses.
 */
import { connect } from 'node:net';
import { KvClient } from '@kvstore/client';
import { type RegionParts, RegionWorker } from '@kvstore/features/regions/api';
import type { SinkWorker } from '@kvstore/features/feed/api';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import { type HttpLimits, type Problem } from '@kvstore/nest-kit';
import { HealthRegistry } from '@kvstore/process';
import {
  Access,
  AnswerBudget,
  type Authenticator,
  NO_AUTHENTICATION,
  type RequestAudit,
  RequestMonitor,
} from '@kvstore/service';
import { nodeId } from '@kvstore/std';
import type { GatewayOptions } from '../src/gateway-options.ts';
import type { Gateway } from '../src/gateway.ts';
import type { TrustedProxies } from '../src/proxy/trusted-proxies.ts';
import type { GatewayTls } from '../src/tls/gateway-tls.ts';
import { createGateway, createWithThreads } from './harness-threads.ts';
import { MemoryKvCluster } from './memory-kv-cluster.ts';

type ClientOptions = ConstructorParameters<typeof KvClient>[1];

/** The edge that reads a request about a key. All other requests go to node:http. */
export type HttpEdge = 'hot' | 'node';

/** The Accept header that a browser sends when it opens a page. */
export const BROWSER_ACCEPT =
  'text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,*/*;q=0.8';

export class GatewayHarness {
  readonly client = new MemoryKvCluster();
  readonly metrics = new MetricRegistry();
  readonly health = new HealthRegistry();
  readonly logged: string[] = [];
  readonly log = new KvLogger('warn', { write: (line) => this.logged.push(line) });
  readonly access = new Access(this.log);
  /** Set it before `start`. */
  tls: GatewayTls | undefined;
  /** Set it before `start`. */
  proxies: TrustedProxies | undefined;
  /** Set it before `start`. */
  monitor = new RequestMonitor(this.metrics);
  /** Set it before `start`. */
  audit: RequestAudit | undefined;
  /** Set it before `start`. */
  sinks: SinkWorker | undefined;
  /** Set it before `start`. */
  mirror: RegionParts['mirror'];
  /** Set it before `start`. */
  failover: RegionParts['failover'];
  /** Set it before `start`. */
  etcd: GatewayOptions['etcd'];
  /** Set it before `start`. */
  answers = new AnswerBudget();
  /** Set it before `start`. */
  limits: Pick<GatewayOptions, 'watchersMax' | 'bodiesBytesMax'> = {};
  #gateway: Gateway | undefined;

  async start(
    httpLimits: Partial<HttpLimits> = {},
    corsOrigins: readonly string[] = [],
    authenticator: Authenticator = NO_AUTHENTICATION,
  ): Promise<this> {
    const region = this.mirror && new RegionWorker(this.mirror, this.failover);
    const options: GatewayOptions = {
      host: '127.0.0.1',
      httpPort: 0,
      grpcPort: 0,
      etcd: this.etcd,
      answers: this.answers,
      ...this.limits,
      client: this.client,
      identity: {
        cluster: 'dev',
        group: 'g0',
        gateway: 'gateway-1',
        version: '0.1.0',
        nats: () => null,
        invite: async () => ({
          node: nodeId('node-2'),
          inviter: nodeId('node-1'),
          peers: ['node-1=127.0.0.1:4300'],
          secret: new Uint8Array(32),
        }),
      },
      authenticator,
      access: this.access,
      tls: this.tls,
      proxies: this.proxies,
      audit: this.audit,
      workers: [region, this.sinks].filter((worker) => worker !== undefined),
      metrics: this.metrics,
      monitor: this.monitor,
      health: this.health,
      log: this.log,
      httpLimits,
      corsOrigins,
    };
    const threads = Number(process.env['KV_GATEWAY_THREADS'] ?? 1);
    const { gateway, access } =
      threads > 1
        ? await createWithThreads(options, threads)
        : { gateway: await createGateway(options), access: this.access };
    this.client.access = access;
    this.#gateway = await gateway.listen();
    return this;
  }

  get gateway(): Gateway {
    if (this.#gateway === undefined) throw new Error('the gateway is not started');
    return this.#gateway;
  }

  /** The host and port of REST and GraphQL. */
  get address(): string {
    return `127.0.0.1:${this.gateway.httpPort}`;
  }

  /** A client whose timeout is long enough for a busy machine. */
  connect(options: ClientOptions = {}): KvClient {
    return new KvClient(this.address, { timeout: '60s', ...options });
  }

  async close(): Promise<void> {
    await this.gateway.close(1_000);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** `path` is sent unchanged; `fetch` would normalise it. */
  request(path: string, init: RequestOptions = {}, edge: HttpEdge = 'hot'): Promise<Answer> {
    return rawRequest(this.gateway.httpPort, path, init, edge);
  }

  put(
    path: string,
    body: string | Uint8Array = 'v',
    headers: Record<string, string> = {},
  ): Promise<Answer> {
    return this.request(path, { method: 'PUT', body, headers });
  }

  /** Sends bytes unchanged, and returns everything that arrives until the server closes. */
  async exchange(bytes: string | Uint8Array): Promise<string> {
    return (await exchange(this.gateway.httpPort, Buffer.from(bytes as string, 'latin1'))).toString(
      'latin1',
    );
  }
}

/** One gateway for all tests of a file or a `describe` block. It starts before their other hooks. */
export function gatewayForAllTests(
  authenticatorOf?: (gateway: GatewayHarness) => Authenticator,
): GatewayHarness {
  const gateway = new GatewayHarness();
  beforeAll(() => gateway.start({}, [], authenticatorOf?.(gateway)));
  afterAll(() => gateway.close());
  return gateway;
}

export interface RequestOptions {
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly body?: string | Uint8Array;
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Size of the status line and the headers. */
  readonly headBytes: number;
  readonly body: Buffer;
  readonly text: string;
  json<T = Record<string, unknown>>(): T;
}

/** The hot edge does not handle requests that have `Connection: close`. */
async function rawRequest(
  port: number,
  path: string,
  init: RequestOptions,
  edge: HttpEdge,
): Promise<Answer> {
  const { method = 'GET', headers = {}, body } = init;
  const bytes = body === undefined ? Buffer.alloc(0) : Buffer.from(body as string);
  const lines = [`${method} ${path} HTTP/1.1`];
  if (headers['host'] === undefined) lines.push('host: test');
  if (edge === 'node') lines.push('connection: close');
  for (const [name, value] of Object.entries(headers)) lines.push(`${name}: ${value}`);
  if (body !== undefined) lines.push(`content-length: ${bytes.length}`);
  const head = Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1');
  return parseAnswer(await exchange(port, Buffer.concat([head, bytes]), wholeAnswer(method)));
}

/** Examines each chunk only once, because answers have up to 16 MiB. */
function wholeAnswer(method: string): (chunk: Buffer) => boolean {
  let head = Buffer.alloc(0);
  let left: number | undefined;
  /** The last bytes of a line-delimited listing, which has no Content-Length. */
  let tail: string | undefined;
  const isLastChunk = (more: Buffer): boolean => {
    tail = `${tail ?? '\n'}${more.subarray(-6).toString('latin1')}`.slice(-6);
    return tail === '\n0\r\n\r\n';
  };
  return (chunk) => {
    if (tail !== undefined) return isLastChunk(chunk);
    if (left !== undefined) {
      left -= chunk.length;
      return left <= 0;
    }
    head = Buffer.concat([head, chunk]);
    if (!head.includes('\r\n\r\n')) return false;
    const { headers, body } = parseAnswer(head);
    if (method !== 'HEAD' && headers['content-type'] === 'application/x-ndjson') {
      return isLastChunk(body);
    }
    left = (method === 'HEAD' ? 0 : Number(headers['content-length'] ?? 0)) - body.length;
    return left <= 0;
  };
}

function exchange(
  port: number,
  bytes: Buffer,
  isEnough: (chunk: Buffer) => boolean = () => false,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const socket = connect(port, '127.0.0.1');
    socket.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      if (isEnough(chunk)) socket.destroy();
    });
    socket.once('error', reject);
    socket.once('close', () => resolve(Buffer.concat(chunks)));
    socket.write(bytes);
  });
}

export function parseAnswer(bytes: Buffer): Answer {
  const end = bytes.indexOf('\r\n\r\n');
  const [statusLine = '', ...lines] = bytes.subarray(0, end).toString('latin1').split('\r\n');
  const headers = Object.fromEntries(
    lines.map((line) => [
      line.slice(0, line.indexOf(':')).toLowerCase(),
      line.slice(line.indexOf(':') + 1).trim(),
    ]),
  );
  const body = bytes.subarray(end + 4);
  const text = body.toString('utf8');
  return {
    status: Number(statusLine.split(' ')[1]),
    headers,
    headBytes: end + 4,
    body,
    text,
    json: <T>() => JSON.parse(text) as T,
  };
}

/** Asserts that the answer is a complete problem document, and returns it. */
export function problemOf(answer: Answer): Problem {
  expect(answer.headers['content-type']).toBe('application/problem+json');
  const problem = answer.json<Problem>();
  expect(problem.status).toBe(answer.status);
  expect(problem.type).toBe(`urn:kvstore:error:${problem.code}`);
  expect(problem.request_id).toBe(answer.headers['x-request-id']);
  expect(problem.title).not.toBe('');
  expect(problem.detail).not.toMatch(/Error:|\/src\/|node_modules/);
  return problem;
}
