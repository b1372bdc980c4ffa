/**
 * Two stores as real processes, each with `mirror.peer`. Each reaches the other through a
 * `TcpProxy`, which can delay, hold and cut traffic. Clients reach both directly.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, TcpProxy } from '@kvstore/testing';
import { Cluster } from '../cluster.ts';
import { type MemberOptions, Member } from '../member.ts';

type Variables = Readonly<Record<string, string>>;
type Fields = Record<string, unknown>;

export interface RegionOptions {
  readonly env?: Variables;
  /** The command of a single node, if it is not that of the built files. */
  readonly node?: Pick<MemberOptions, 'build' | 'program' | 'args'>;
  /** Flags for `npm run cluster`. Without them the region is a single node. */
  readonly cluster?: readonly string[];
}

export class ProcessRegion {
  /** The proxy through which the peer reaches this region. */
  readonly proxy: TcpProxy;
  readonly dataDir: string;
  /** Headers sent with every call. */
  headers: Variables = {};
  readonly #options: RegionOptions;
  #process: Member | Cluster | undefined;

  constructor(dataDir: string, proxy: TcpProxy, options: RegionOptions) {
    this.dataDir = dataDir;
    this.proxy = proxy;
    this.#options = options;
  }

  get process(): Member | Cluster {
    if (this.#process === undefined) throw new Error('the region is not started');
    return this.#process;
  }

  /** The URL of the region's first gateway. It changes with each start. */
  get url(): string {
    return this.urls[0] as string;
  }

  /** The URLs of all the region's gateways. */
  get urls(): readonly string[] {
    const { process } = this;
    return process instanceof Member ? [process.rest] : process.http;
  }

  /** Starts the region, or restarts it with the same data after `kill`. `more` applies to this start only. */
  async start(more: Variables = {}): Promise<void> {
    const { dataDir } = this;
    const { cluster: args, node } = this.#options;
    const env = { ...this.#options.env, ...more };
    mkdirSync(dataDir, { recursive: true });
    this.#process = await (args
      ? Cluster.start({ dataDir, env, args })
      : Member.start({ dataDir, env, ...node }));
    this.proxy.redirect(Number(new URL(this.url).port));
  }

  /** Kills a single node, but stops a cluster gracefully. To kill a cluster's processes, use `process`. */
  async kill(): Promise<void> {
    const process = this.#process;
    await (process instanceof Member ? process.kill() : process?.stop());
  }

  /** Sends a signal to the single node, or to all nodes of a cluster of the layout `nodes`. */
  signal(signal: NodeJS.Signals): void {
    const own = this.process;
    if (own instanceof Member) process.kill(own.pid, signal);
    else for (const name of own.names('node')) own.signal(name, signal);
  }

  /**
   * Returns the JSON response, which is a problem document if the request fails. `path` is relative
   * to `/api/v1/`.
   */
  async call(
    method: string,
    path: string,
    body?: object | string,
    url = this.url,
  ): Promise<Fields> {
    const text = typeof body === 'object' ? JSON.stringify(body) : (body ?? null);
    const answer = await fetch(`${url}/api/v1/${path}`, {
      method,
      body: text,
      headers: this.headers,
    });
    return JSON.parse((await answer.text()) || '{}') as Fields;
  }

  mirror(verb?: 'follow' | 'promote' | 'demote', request: object = {}): Promise<Fields> {
    if (verb === undefined) return this.call('GET', 'admin/mirror');
    // A switch waits for several polls, and gives up on indexes and sinks after half of its timeout.
    const query = verb === 'promote' ? '?timeout=60s' : '';
    return this.call('POST', `admin/mirror/${verb}${query}`, request);
  }

  /** Resolves when this region has caught up with the current state of its source. */
  async catchUp(): Promise<void> {
    const sinceMs = Date.now();
    let shown: Fields = {};
    await eventually(
      () => `the mirror catches up: ${JSON.stringify(shown)}`,
      async () => {
        const askedMs = Date.now();
        shown = await this.mirror();
        return askedMs - Number(shown['age_ms']) > sinceMs && shown['is_incomplete'] !== true;
      },
      60_000,
    );
  }
}

/** Both regions are primaries until one follows. End them with `kill`, and `TcpProxy.closeAll`. */
export async function startRegions(
  folder: string,
  [east, west]: readonly [RegionOptions, RegionOptions] = [{}, {}],
): Promise<readonly [ProcessRegion, ProcessRegion]> {
  const [toEast, toWest] = [await TcpProxy.start(0), await TcpProxy.start(0)];
  const regionOf = (name: string, own: TcpProxy, peer: TcpProxy, options: RegionOptions) => {
    const scheme = options.env?.['KVSTORE_TLS_CERT_FILE'] === undefined ? 'http' : 'https';
    const env = { KVSTORE_MIRROR_PEER: `${scheme}://127.0.0.1:${peer.port}`, ...options.env };
    return new ProcessRegion(join(folder, name), own, { ...options, env });
  };
  const regions = [
    regionOf('east', toEast, toWest, east),
    regionOf('west', toWest, toEast, west),
  ] as const;
  await Promise.all(regions.map((region) => region.start()));
  return regions;
}
