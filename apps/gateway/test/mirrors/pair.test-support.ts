/** Stores in memory behind real gateways, each of which reaches its peer through a proxy. */
import { LINEARIZABLE, type WriteResult } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import { addMirrorCheck, Follower, type MirrorLink, Peer } from '@kvstore/features/regions/worker';
import { SinkWorker } from '@kvstore/features/feed/api';
import { MetricRegistry } from '@kvstore/metrics';
import { type Caller, NO_AUTHENTICATION } from '@kvstore/service';
import type { Change, Query, ResultOf, WriteRequest } from '@kvstore/state-machine';
import { crc32c, decodeUtf8 } from '@kvstore/std';
import { changes, TcpProxy } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { Witness } from './witness.test-support.ts';

type Fields = Record<string, unknown>;

/** Acting as the owner keeps requests authorized after a test has added users. */
const OWNER: Caller = { kind: 'caller', principal: 'anonymous', isOwner: true };
const AS_OWNER = { ...NO_AUTHENTICATION, admit: () => OWNER };

let clusters = 0;
const open = new Set<MemoryRegion | Witness>();

export class MemoryRegion {
  readonly harness = new GatewayHarness();
  readonly client = this.harness.client;
  /** The proxy in front of this store. */
  proxy!: TcpProxy;
  /** The URLs at which this store reaches its peer. */
  readonly urls: string[] = [];
  /** The destinations that this region's sinks may name. Nothing is delivered to them. */
  readonly destinations: string[] = [];
  /** The function through which the follower writes. */
  write = (request: WriteRequest): Promise<WriteResult> => this.client.write(request, 1_000);
  readonly #link: MirrorLink;
  readonly #hasWitness: boolean;
  #follower: Follower;

  private constructor(edge: MirrorLink['edge'], hasWitness: boolean) {
    this.#hasWitness = hasWitness;
    this.client.clusterTag = clusters += 1;
    this.client.nowMs = Date.now();
    const peer = new Peer(this.urls, () => ({ authorization: undefined }));
    this.#link = { peer, edge, hasCredentials: false };
    this.#follower = this.#newFollower();
    this.harness.etcd = {
      port: 0,
      namespace: 'default',
      clientUrls: undefined,
      leadership: { term: 1, leader: 'node-1' },
      secret: new Uint8Array(32),
    };
    const delivery = { stop: () => Promise.resolve() };
    this.harness.sinks = new SinkWorker(this.destinations, () => delivery);
    this.harness.mirror = { link: this.#link, follower: this.#follower };
    addMirrorCheck(this.harness.health, this.harness.mirror);
  }

  /** Without `peer`, the region is its own peer until another region names it. */
  static async start(
    peer?: MemoryRegion,
    edge?: MirrorLink['edge'],
    witness?: Witness,
  ): Promise<MemoryRegion> {
    const region = new MemoryRegion(edge, witness !== undefined);
    open.add(region);
    region.proxy = await TcpProxy.start(0);
    region.proxy.refuse();
    region.urls.push((peer ?? region).url);
    region.harness.failover = await witness?.failoverOf(region.harness, region.#link);
    await region.harness.start({}, [], AS_OWNER);
    region.proxy.redirect(region.harness.gateway.httpPort);
    region.proxy.heal();
    if (peer !== undefined && edge === undefined) peer.urls[0] = region.url;
    return region;
  }

  static async closeAll(stores: readonly (MemoryRegion | Witness)[] = [...open]): Promise<void> {
    for (const store of stores) open.delete(store);
    await Promise.all(stores.map((store) => store.close()));
  }

  async close(): Promise<void> {
    await this.#follower.stop();
    await this.proxy.close();
    await this.harness.close();
  }

  get url(): string {
    return `http://127.0.0.1:${this.proxy.port}`;
  }

  /** Makes this store unreachable for the others until `proxy.heal`. */
  cutOff(): void {
    this.proxy.refuse();
    this.proxy.cut();
  }

  /** Pauses the follower before its next page request. Resolves with a function that resumes it. */
  holdNextPage(): Promise<() => void> {
    const { peer } = this.#link;
    const call = peer.call.bind(peer);
    return new Promise((onHeld) => {
      peer.call = async (method, path, ...rest) => {
        if (path === '/mirror/page') {
          peer.call = call;
          await new Promise<void>((release) => onHeld(release));
        }
        return call(method, path, ...rest);
      };
    });
  }

  /** Restarts the follower, which loses its in-memory state. */
  async restartFollower(): Promise<void> {
    await this.#follower.stop();
    this.#follower = this.#newFollower();
    Object.assign(this.harness.mirror ?? {}, { follower: this.#follower });
    this.#follower.start();
  }

  /** Simulates a restore of the whole store, as far as mirrors can observe it. */
  async restore(): Promise<void> {
    const origin = { namespace: 'default', principal: '', idempotencyKey: undefined };
    await this.write({ kind: 'mirror-control', ...origin, action: { kind: 'restore' } });
  }

  /** Resolves when `field` of the region's status matches `pattern`. */
  shows(field: string, pattern: RegExp): Promise<void> {
    return until(async () => pattern.test(String((await this.mirror())[field])));
  }

  /** Returns the JSON response, which is a problem document if the request fails. */
  async call(method: string, path: string, body?: object | string): Promise<Fields> {
    const text = typeof body === 'object' ? JSON.stringify(body) : body;
    const init = { method, ...(text !== undefined && { body: text }) };
    const answer = await this.harness.request(`/api/v1/${path}`, init);
    return answer.text === '' ? {} : answer.json();
  }

  mirror(verb?: 'follow' | 'promote' | 'demote', request: object = {}): Promise<Fields> {
    if (verb === undefined) return this.call('GET', 'admin/mirror');
    // A switch waits for several polls, and gives up on indexes and sinks after half of its timeout.
    const query = verb === 'promote' ? '?timeout=60s' : '';
    return this.call('POST', `admin/mirror/${verb}${query}`, request);
  }

  /**
   * Attempts a planned switch with a short timeout, so that a blocked switch fails quickly. Retries
   * if the primary does not answer in time.
   */
  async trySwitch(): Promise<Fields> {
    let answer: Fields = {};
    await until(async () => {
      answer = await this.call('POST', 'admin/mirror/promote?timeout=1s', {});
      return !/^Nothing was changed.*no answer within/.test(String(answer['detail']));
    });
    return answer;
  }

  /** The status of `/readyz`, and what its check `mirror` says. */
  async readiness(): Promise<readonly [status: number, mirror: string | undefined]> {
    const answer = await this.harness.request('/readyz?verbose');
    const { checks, mirror } = answer.json<{ checks?: { mirror?: string }; mirror?: string }>();
    return [answer.status, checks?.mirror ?? mirror];
  }

  /** Whether the region accepts writes. The probe write changes nothing. */
  async isServing(): Promise<boolean> {
    return !('code' in (await this.call('DELETE', 'keys/never-written')));
  }

  /** The value in this store, whatever its role. */
  async text(key: string): Promise<string | number> {
    const path = `/api/v1/keys/${key}${key.includes('?') ? '&' : '?'}consistency=eventual`;
    const { status, text } = await this.harness.request(path);
    return status === 200 ? text : status;
  }

  async ask<const Asked extends Query>(query: Asked): Promise<ResultOf<Asked>> {
    const answer = await this.client.query(query, LINEARIZABLE, 1_000);
    if (isFailure(answer)) throw new Error(answer.detail);
    return answer.result;
  }

  async revision(): Promise<number> {
    return (await this.ask({ kind: 'retention' })).revision;
  }

  /**
   * Resolves when this region has reached the current revision of `source`. The timeout applies to
   * each step, since a backlog takes long on a busy machine.
   */
  async catchUp(source: MemoryRegion): Promise<void> {
    const [revision, sinceMs] = [await source.revision(), Date.now()];
    let [furthest, hasAll] = [0, false];
    const hasAdvanced = async (): Promise<boolean> => {
      const { cursor, copy, syncedAt } = await this.ask({ kind: 'mirror' });
      hasAll = copy === undefined && cursor >= revision && syncedAt >= sinceMs;
      if (cursor <= furthest || furthest >= revision) return hasAll;
      furthest = cursor;
      return true;
    };
    while (!hasAll) await until(hasAdvanced);
  }

  /** The revisions later than `after`, each as a list of changes without store-local data. */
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
      link: this.#link,
      gateway: 'gateway-1',
      log: harness.log,
      metrics: new MetricRegistry(),
      hasWitness: this.#hasWitness,
      client: {
        clusterTag: client.clusterTag,
        get logTimeMs() {
          return Date.now();
        },
        definitionKinds: client.definitionKinds,
        get featureLevel() {
          return client.featureLevel;
        },
        query: client.query.bind(client),
        nextChanges: client.nextChanges.bind(client),
        write: (request) => this.write(request),
      },
    });
  }
}

export async function until(holds: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + 60_000;
  for (let pauseMs = 20; !(await holds()); pauseMs = Math.min(pauseMs * 1.25, 200)) {
    if (performance.now() > endMs) throw new Error(`never held: ${holds.toString()}`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

export async function pair(
  witness?: Witness,
): Promise<readonly [primary: MemoryRegion, standby: MemoryRegion]> {
  const primary = await MemoryRegion.start(undefined, undefined, witness);
  const standby = await MemoryRegion.start(primary, undefined, witness);
  await primary.call('PUT', 'keys/first', '1');
  expect(await standby.mirror('follow')).toMatchObject({ role: 'standby', is_incomplete: true });
  await standby.catchUp(primary);
  return [primary, standby];
}

/** Resolves when the primary serves, and a failover is possible. */
export async function witnessedPair(): Promise<
  readonly [primary: MemoryRegion, standby: MemoryRegion, Witness]
> {
  const witness = new Witness();
  await witness.harness.start();
  open.add(witness);
  const [primary, standby] = await pair(witness);
  await until(async () => {
    await witness.round();
    return (await standby.call('GET', 'admin/failover'))['witness'] === 'ok';
  });
  await witness.round();
  return [primary, standby, witness];
}
