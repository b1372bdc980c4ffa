/**
 * Clients of a simulated cluster: each sends one request at a time through its gateway, pauses, and
 * continues; what it saw goes into the history. When its gateway dies, the outcome of the pending
 * request is unknown. Values are unique. A write with an idempotency key is repeated until its
 * outcome is known.
 */
import type { Consistency, WriteResult } from '@kvstore/cluster-client';
import { revision } from '@kvstore/std';
import type { AnyOperation, GetOperation, Operation, WriteCondition } from '@kvstore/testing';
import { AT_NODES, ClientAccess } from './client-access.ts';
import {
  getRequest,
  readResult,
  type WritePlan,
  writeRequest,
  type WriteResultInHistory,
  writtenResult,
} from './client-requests.ts';
import { Dice } from '../dice.ts';
import { LockHistory, LockingClient } from './locking-clients.ts';
import { type FaultAtlas, FaultClass } from '../faults/fault-atlas.ts';
import { HistoryClient, type PastRead } from './history-clients.ts';
import type { Scheduler } from '../scheduler.ts';
import { SeveralKeysClients } from './several-keys-clients.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import type { SimOptions, Workload } from '../sim-options.ts';
import type { SimProcess } from '../sim-process.ts';
import { type Watched, WatchingClients } from './watching-clients.ts';

const RETRY_PAUSE_MS = 30;
const ATTEMPTS_MAX = 6;
/** The mean think time of clients that use a node's own gateway. */
const LEASE_THINK_MS_MEAN = 8;
const WRITE_THINK_MS_MEAN = 50;

/** A read at a weaker consistency level, which is not part of the linearizable history. */
export interface WeakRead {
  readonly key: string;
  readonly minRevision: number;
  readonly result: GetOperation['result'];
}

/** The timestamp of a write, with the range that the wall clocks showed. */
export interface StampedWrite {
  readonly stampMs: number;
  /** The time on the slowest clock when the write was sent. */
  readonly earliestMs: number;
  /** The highest time on any clock until the write was answered. */
  readonly latestMs: number;
}

export class WorkloadRunner {
  readonly history: Operation[] = [];
  readonly weakReads: WeakRead[] = [];
  readonly stampedWrites: StampedWrite[] = [];
  readonly #scheduler: Scheduler;
  readonly #cluster: SimCluster;
  readonly #workload: Workload;
  readonly #dice: Dice;
  readonly #access: ClientAccess;
  readonly #severalKeys: SeveralKeysClients;
  readonly #watching: WatchingClients;
  readonly #locking: readonly LockingClient[];
  readonly #past: HistoryClient | undefined;
  /** The history of leases, locks and the keys that locks guard. */
  readonly lockHistory = new LockHistory();
  #nextValue = 1;
  #running = 0;
  #stopping = false;
  /** Mod revisions that clients have seen, for conditions that have a chance to hold. */
  readonly #seen = new Map<string, number>();
  #seenRevision = 0;

  constructor(scheduler: Scheduler, cluster: SimCluster, options: SimOptions, atlas: FaultAtlas) {
    this.#scheduler = scheduler;
    this.#cluster = cluster;
    this.#workload = options.workload;
    this.#dice = new Dice(options.seed, 'workload');
    this.#access = new ClientAccess(scheduler, cluster);
    const { timeoutMs, watchers, lockingClients } = options.workload;
    this.#watching = new WatchingClients(this.#access, options.seed, watchers, () => {
      atlas.count(FaultClass.watchCompacted);
    });
    if (options.shortHistory) {
      this.#past = new HistoryClient(this.#access, options, () => {
        atlas.count(FaultClass.revisionsSkipped);
      });
    }
    this.#severalKeys = new SeveralKeysClients(this.#access, options.seed, timeoutMs);
    this.#locking = Array.from({ length: lockingClients }, (_, client) => {
      const { seed } = options;
      return new LockingClient(this.#access, this.lockHistory, { seed, client, timeoutMs });
    });
  }

  /** The number of clients that have not finished their last request. */
  get running(): number {
    return this.#running;
  }

  get operations(): number {
    return this.history.length + this.weakReads.length + this.severalKeysHistory.length;
  }

  /** The history of transactions, listings and deletes of ranges. */
  get severalKeysHistory(): readonly AnyOperation[] {
    return this.#severalKeys.history;
  }

  get pastReads(): readonly PastRead[] {
    return this.#past?.reads ?? [];
  }

  get watched(): readonly Watched[] {
    return this.#watching.watched;
  }

  start(): void {
    this.#watching.start((error) => this.#scheduler.fail(error));
    // The history client starts first, because it needs a store without keys.
    if (this.#past !== undefined) this.#run(this.#past.run());
    const { clients, readers, severalKeysClients } = this.#workload;
    for (let client = 0; client < clients + readers + severalKeysClients; client++) {
      this.#run(this.#client(client));
    }
    for (const client of this.#locking) this.#run(client.run());
    for (const [place, node] of this.#cluster.nodes.entries()) {
      if (node.gateway === undefined) continue;
      this.#run(this.#readBeside(node, AT_NODES + place));
      this.#run(this.#writeBeside(AT_NODES + this.#cluster.nodes.length + place));
    }
  }

  #run(client: Promise<void>): void {
    this.#running += 1;
    client.then(
      () => {
        this.#running -= 1;
      },
      (error: unknown) => this.#scheduler.fail(error),
    );
  }

  /** No client begins another request. */
  stop(): void {
    this.#stopping = true;
    for (const client of this.#locking) client.stop();
    this.#past?.stop();
  }

  /** Abandons the requests that are pending at this gateway. */
  gatewayDied(process: SimProcess): void {
    this.#access.gatewayDied(process);
  }

  /** One write and one read per client; resolves when all are answered. */
  async finalRound(): Promise<void> {
    for (let client = 0; client < this.#workload.clients; client++) {
      await this.#write(client, { kind: 'put', condition: undefined });
      await this.#read(client, this.#key());
    }
  }

  async #client(client: number): Promise<void> {
    while (!this.#stopping) {
      await this.#access.pause(this.#dice.exponential(this.#workload.thinkUsMean) / 1000);
      if (this.#stopping) return;
      await this.#request(client);
    }
  }

  /** Reads under the node's lease whenever the node has one. */
  async #readBeside({ leaseBoard }: SimNode, client: number): Promise<void> {
    while (!this.#stopping) {
      await this.#access.pause(this.#dice.exponential(LEASE_THINK_MS_MEAN));
      const reads = leaseBoard.readLeasedIndex() !== undefined || this.#dice.chance(0.05);
      if (reads && !this.#stopping) await this.#read(client, this.#key(), 'lease');
    }
  }

  /**
   * Writes values that the lease of another node could miss. This is a separate client, because a
   * writer blocks where nothing commits.
   */
  async #writeBeside(client: number): Promise<void> {
    while (!this.#stopping) {
      await this.#access.pause(this.#dice.exponential(WRITE_THINK_MS_MEAN));
      if (!this.#stopping) await this.#write(client, { kind: 'put', condition: undefined });
    }
  }

  #request(client: number): Promise<void> {
    const { clients, readers, readShare, weakReadShare } = this.#workload;
    const { deleteShare, conditionShare, ttlShare } = this.#workload;
    if (client >= clients + readers) return this.#severalKeys.request(client);
    // Some clients only read, because a client that also writes soon blocks where nothing commits,
    // and misses what reads see there.
    if (client >= clients) return this.#read(client, this.#key());
    if (this.#dice.chance(readShare)) {
      return this.#dice.chance(weakReadShare)
        ? this.#weakRead(client, this.#key())
        : this.#read(client, this.#key());
    }
    if (this.#dice.chance(ttlShare)) return this.#expiringWrite(client);
    const kind = this.#dice.chance(deleteShare) ? 'delete' : 'put';
    const hasCondition = this.#dice.chance(conditionShare);
    return this.#write(client, { kind, condition: hasCondition ? 'some' : undefined });
  }

  async #write(
    client: number,
    { kind, condition }: { kind: 'put' | 'delete'; condition: 'some' | undefined },
  ): Promise<void> {
    const key = this.#key();
    const isIdempotent = this.#dice.chance(this.#workload.idempotentShare);
    const name = `c${client}-${this.#nextValue++}`;
    const plan: WritePlan = {
      kind,
      key,
      value: name.padEnd(this.#dice.below(this.#workload.valueBytesMax), '.'),
      condition: condition === undefined ? undefined : this.#condition(key),
      idempotencyKey: isIdempotent ? name : undefined,
    };
    const call = this.#scheduler.nowMs;
    const { result, attempts } = await this.#writeUntilKnown(client, plan);
    this.#remember(key, result);
    const shared = {
      client,
      key,
      call,
      attempts,
      protocol: 'grpc',
      return: this.#scheduler.nowMs,
      ...(plan.condition && { condition: plan.condition }),
    } as const;
    const operation =
      kind === 'put' ? { ...shared, kind, value: plan.value, result } : { ...shared, kind, result };
    this.history.push(operation as Operation);
  }

  async #writeUntilKnown(
    client: number,
    plan: WritePlan,
  ): Promise<{ readonly result: WriteResultInHistory; readonly attempts: number }> {
    let unknown: WriteResultInHistory | undefined;
    const attemptsMax = plan.idempotencyKey === undefined ? 1 : ATTEMPTS_MAX;
    for (let attempt = 1; ; attempt++) {
      const result = await this.#writeOnce(client, plan);
      if (result.kind === 'unknown') unknown = result;
      const isKnown = result.kind !== 'unknown' && result.kind !== 'not-applied';
      if (isKnown) return { result, attempts: attempt };
      // An earlier unknown result wins, because that attempt may still take effect.
      if (attempt === attemptsMax) return { result: unknown ?? result, attempts: attempt };
      await this.#access.pause(RETRY_PAUSE_MS);
    }
  }

  async #writeOnce(client: number, plan: WritePlan): Promise<WriteResultInHistory> {
    const { timeoutMs } = this.#workload;
    const gateway = await this.#access.gateway(client);
    const { earliest } = this.#cluster.wallRangeMs;
    const answered = await this.#access.ask(gateway, (kv) =>
      kv.write(writeRequest(plan), timeoutMs),
    );
    // Skipped with an idempotency key, because the answer may be that of an earlier attempt.
    if (plan.idempotencyKey === undefined) this.#noteStamp(answered, earliest);
    return answered === undefined
      ? { kind: 'unknown', code: 'GATEWAY_DIED' }
      : writtenResult(answered);
  }

  #noteStamp(answered: WriteResult | undefined, earliestMs: number): void {
    if (answered?.kind !== 'decided' || answered.outcome.kind !== 'put') return;
    if (!this.#cluster.followsClocks) return;
    const { latest } = this.#cluster.wallRangeMs;
    this.stampedWrites.push({
      earliestMs,
      stampMs: answered.outcome.updatedAt,
      latestMs: latest,
    });
  }

  /**
   * Writes an expiring key that no client reads. The storages must agree, by log time, on when it
   * expires.
   */
  async #expiringWrite(client: number): Promise<void> {
    const gateway = await this.#access.gateway(client);
    const plan: WritePlan = {
      kind: 'put',
      key: `t${this.#dice.below(this.#workload.keys)}`,
      value: `c${client}-${this.#nextValue++}`,
      condition: undefined,
      idempotencyKey: undefined,
      ttlMs: this.#dice.between(1, 2_000),
    };
    await this.#access.ask(gateway, (kv) => kv.write(writeRequest(plan), this.#workload.timeoutMs));
  }

  async #read(
    client: number,
    key: string,
    kind: Extract<Consistency['kind'], 'linearizable' | 'lease'> = 'linearizable',
  ): Promise<void> {
    const gateway = await this.#access.gateway(client);
    const call = this.#scheduler.nowMs;
    const request = getRequest(key, { kind });
    const answered = await this.#access.ask(gateway, (kv) =>
      kv.get(request, this.#workload.timeoutMs),
    );
    if (answered === undefined) return;
    const result = readResult(answered);
    if (result.kind === 'found') this.#seen.set(key, result.modRevision);
    if (result.kind !== 'not-applied') this.#sawRevision(result.revision);
    const returned = this.#scheduler.nowMs;
    this.history.push({
      kind: 'get',
      client,
      protocol: 'grpc',
      key,
      call,
      return: returned,
      result,
    });
  }

  async #weakRead(client: number, key: string): Promise<void> {
    const gateway = await this.#access.gateway(client);
    const isSession = this.#dice.chance(0.5);
    const minRevision = isSession ? this.#seenRevision : 0;
    const request = getRequest(
      key,
      isSession ? { kind: 'session', minRevision: revision(minRevision) } : { kind: 'eventual' },
    );
    const answered = await this.#access.ask(gateway, (kv) =>
      kv.get(request, this.#workload.timeoutMs),
    );
    if (answered !== undefined)
      this.weakReads.push({ key, minRevision, result: readResult(answered) });
  }

  #key(): string {
    return `k${this.#dice.below(this.#workload.keys)}`;
  }

  #condition(key: string): WriteCondition {
    const modRevision = this.#seen.get(key);
    if (modRevision === undefined || this.#dice.chance(0.3)) return { kind: 'absent' };
    return { kind: 'mod-revision', modRevision };
  }

  #remember(key: string, result: WriteResultInHistory): void {
    if (result.kind === 'written') this.#seen.set(key, result.revision);
    if (result.kind === 'condition-failed') this.#seen.set(key, result.modRevision);
    if ('revision' in result) this.#sawRevision(result.revision);
  }

  #sawRevision(at: number): void {
    this.#seenRevision = Math.max(this.#seenRevision, at);
  }
}
