/** Stores in memory behind real gateways, each of which reaches its peer through a proxy. */
import { LINEARIZABLE, type WriteResult } from '@kvstore/cluster-client';
import { MetricRegistry } from '@kvstore/metrics';
import { Follower, type MirrorLink, Peer } from '@kvstore/mirrors';
import type { Change, Query, ResultOf, WriteRequest } from '@kvstore/state-machine';
import { crc32c, decodeUtf8 } from '@kvstore/std';
import { changes, TcpProxy } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

type Fields = Record<string, unknown>;

let clusters = 0;
const open: Region[] = [];

export class Region {
  readonly harness = new GatewayHarness();
  readonly client = this.harness.client;
  /** In front of this store. */
  proxy!: TcpProxy;
  /** Of its peer, as this store reaches it. */
  readonly urls: string[] = [];
  /** The follower writes through it. */
  write = (request: WriteRequest): Promise<WriteResult> => this.client.write(request, 1_000);
  readonly #link: MirrorLink;
  #follower: Follower;

  private constructor(edge: MirrorLink['edge']) {
    this.client.clusterTag = clusters += 1;
    this.client.nowMs = Date.now();
    const peer = new Peer(this.urls, () => ({ authorization: undefined }), this.harness.log);
    this.#link = { peer, edge, hasCredentials: false };
    this.#follower = this.#newFollower();
    this.harness.etcd = {
      port: 0,
      namespace: 'default',
      clientUrls: undefined,
      leadership: { term: 1, leader: 'node-1' },
      secret: new Uint8Array(32),
    };
    this.harness.mirror = { link: this.#link, follower: this.#follower };
  }

  /** Without a peer it is its own, until another region names it. */
  static async start(peer?: Region, edge?: MirrorLink['edge']): Promise<Region> {
    const region = new Region(edge);
    open.push(region);
    region.proxy = await TcpProxy.start(0);
    region.proxy.refuse();
    region.urls.push((peer ?? region).url);
    await region.harness.start();
    region.proxy.redirect(region.harness.gateway.httpPort);
    region.proxy.heal();
    if (peer !== undefined && edge === undefined) peer.urls[0] = region.url;
    return region;
  }

  static async closeAll(): Promise<void> {
    const all = open.splice(0);
    await Promise.all(all.map((region) => region.#follower.stop()));
    await TcpProxy.closeAll();
    await Promise.all(all.map(({ harness }) => harness.close()));
  }

  get url(): string {
    return `http://127.0.0.1:${this.proxy.port}`;
  }

  /** No other store reaches it until `proxy.heal`. */
  cutOff(): void {
    this.proxy.refuse();
    this.proxy.cut();
  }

  /** What was in its memory is lost. */
  async restartFollower(): Promise<void> {
    await this.#follower.stop();
    this.#follower = this.#newFollower();
    Object.assign(this.harness.mirror ?? {}, { follower: this.#follower });
    this.#follower.start();
  }

  /** What mirrors notice of a restore of the whole store. */
  async restore(): Promise<void> {
    const origin = { namespace: 'default', principal: '', idempotencyKey: undefined };
    await this.write({ kind: 'mirror-control', ...origin, action: { kind: 'restore' } });
  }

  /** Resolves when a field of its status matches. */
  shows(field: string, pattern: RegExp): Promise<void> {
    return until(async () => pattern.test(String((await this.mirror())[field])));
  }

  /** The JSON of the answer, which is a problem if it fails. */
  async call(method: string, path: string, body?: object | string): Promise<Fields> {
    const text = typeof body === 'object' ? JSON.stringify(body) : body;
    const init = { method, ...(text !== undefined && { body: text }) };
    const answer = await this.harness.request(`/api/v1/${path}`, init);
    return answer.text === '' ? {} : answer.json();
  }

  mirror(verb?: 'follow' | 'promote' | 'demote', request: object = {}): Promise<Fields> {
    return verb
      ? this.call('POST', `admin/mirror/${verb}`, request)
      : this.call('GET', 'admin/mirror');
  }

  async text(key: string): Promise<string | number> {
    const { status, text } = await this.harness.request(`/api/v1/keys/${key}`);
    return status === 200 ? text : status;
  }

  async ask<const Asked extends Query>(query: Asked): Promise<ResultOf<Asked>> {
    const answer = await this.client.query(query, LINEARIZABLE, 1_000);
    if (answer.kind === 'failure') throw new Error(answer.detail);
    return answer.result;
  }

  async revision(): Promise<number> {
    return (await this.ask({ kind: 'retention' })).revision;
  }

  /** Resolves when it has all that `source` has now. */
  async catchUp(source: Region): Promise<void> {
    const [revision, sinceMs] = [await source.revision(), Date.now()];
    await until(async () => {
      const { cursor, copy, syncedAt } = await this.ask({ kind: 'mirror' });
      return copy === undefined && cursor >= revision && syncedAt >= sinceMs;
    });
  }

  /** The revisions after this one, each as the list of its changes, without what is local to a store. */
  async revisionsAfter(after: number): Promise<string[][]> {
    const revisions = new Map<number, string[]>();
    const present = await this.revision();
    for (let query = changes(after); (query.at?.revision ?? 0) <= present;) {
      const page = await this.ask(query);
      for (const change of page.changes) {
        const { modRevision } = change.record;
        revisions.set(modRevision, [
          ...(revisions.get(modRevision) ?? []),
          await this.#lineOf(change),
        ]);
      }
      query = { ...query, at: page.next };
    }
    return [...revisions.values()];
  }

  async #lineOf({ namespace, key, record }: Change): Promise<string> {
    const name = `${namespace}/${decodeUtf8(key)}`;
    if (record.kind === 'tombstone') return `${name} ${record.cause}`;
    const { chunks, contentType, contentEncoding, tags, expiresAt, checksum } = record;
    let sum = crc32c(record.value);
    for (let n = 0; n < (chunks?.count ?? 0); n++) {
      const { chunk } = await this.ask({ kind: 'chunk', upload: chunks?.upload ?? 0, n });
      sum = crc32c(chunk as Uint8Array, sum);
    }
    return `${name} ${JSON.stringify([sum, contentType, contentEncoding, tags, expiresAt, checksum])}`;
  }

  #newFollower(): Follower {
    const { client, harness } = this;
    return new Follower({
      ...{
        link: this.#link,
        gateway: 'gateway-1',
        log: harness.log,
        metrics: new MetricRegistry(),
      },
      client: {
        ...{ clusterTag: client.clusterTag, featureLevel: client.featureLevel },
        ...{ query: client.query.bind(client), nextChanges: client.nextChanges.bind(client) },
        write: (request) => this.write(request),
      },
    });
  }
}

export async function until(holds: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + 60_000;
  while (!(await holds())) {
    if (performance.now() > endMs) throw new Error(`never held: ${holds.toString()}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

export async function pair(): Promise<readonly [primary: Region, standby: Region]> {
  const primary = await Region.start();
  const standby = await Region.start(primary);
  await primary.call('PUT', 'keys/first', '1');
  expect(await standby.mirror('follow')).toMatchObject({ role: 'standby', is_incomplete: true });
  await standby.catchUp(primary);
  return [primary, standby];
}
