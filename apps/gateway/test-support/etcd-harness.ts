/** A gateway in this process with its etcd port, and clients for both of its protocols. */
import { Etcd3 } from 'etcd3';
import { type Authenticator, NO_AUTHENTICATION } from '@kvstore/service';
import { GatewayHarness } from './gateway-harness.ts';

/** An answer of the JSON gateway, with its HTTP status. */
// oxlint-disable-next-line no-explicit-any
export type JsonAnswer = { readonly status: number } & Record<string, any>;

export class EtcdHarness {
  readonly harness: GatewayHarness;
  /** Tests may change this value. */
  readonly leadership: { term: number; leader: string | undefined } = { term: 2, leader: 'node-1' };
  #etcd3: Etcd3 | undefined;

  private constructor(harness: GatewayHarness) {
    this.harness = harness;
  }

  static async start(
    harness = new GatewayHarness(),
    authenticator: Authenticator = NO_AUTHENTICATION,
  ): Promise<EtcdHarness> {
    const port = new EtcdHarness(harness);
    harness.etcd = {
      port: 0,
      namespace: 'etcd',
      clientUrls: undefined,
      leadership: port.leadership,
      secret: new Uint8Array(32),
    };
    await harness.start({}, [], authenticator);
    return port;
  }

  get url(): string {
    return `http://127.0.0.1:${this.harness.gateway.etcdPort}`;
  }

  get etcd3(): Etcd3 {
    return (this.#etcd3 ??= new Etcd3({ hosts: this.url }));
  }

  /** `route` is below `/v3/`. A string is sent as it is. */
  async post(
    route: string,
    request: object | string = {},
    headers: Record<string, string> = {},
  ): Promise<JsonAnswer> {
    const body = typeof request === 'string' ? request : JSON.stringify(request);
    const response = await fetch(`${this.url}/v3/${route}`, { method: 'POST', body, headers });
    return { ...((await response.json()) as object), status: response.status };
  }

  async close(): Promise<void> {
    this.#etcd3?.close();
    await this.harness.close();
  }
}
