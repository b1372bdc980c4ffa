/**
 * The load of one trial, by the model's callers: eight read, put and delete shared keys, and send nothing twice. Four
 * write a key of their own, and retry each write under an idempotency key. Half of each use REST, and half gRPC.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { credentials } from '@grpc/grpc-js';
import { Dice, eventually } from '@kvstore/testing';
import { NEWEST_VERSION } from '../releases/fixtures.ts';
import { FailoverWire } from './failover-wire.ts';
import { numberedKeys } from './model/actions/choices.ts';
import { deleteKey, drawCondition, getKey, putKey } from './model/actions/single-keys.ts';
import { Caller, type Scene } from './model/callers/caller.ts';
import { History } from './model/history.ts';
import { Rights } from './model/people.ts';
import type { CheckedHistory } from './model/report.ts';
import { ChangeLog } from './model/rules/change-log.ts';
import type { Change } from './model/rules/change.ts';
import { hasFailed } from './model/rules/progress.ts';
import { violationsOf } from './model/rules/rules.ts';
import type { Administrator, Snapshot } from './model/store/administrator.ts';
import type { Deployment } from './model/store/deployment.ts';
import { GrpcWire } from './model/wires/grpc-wire.ts';
import { Http } from './model/wires/http.ts';
import { RestWire } from './model/wires/rest-wire.ts';
import { INSISTENT_RETRIES, RetryingWire } from './model/wires/retrying-wire.ts';
import type { Wire } from './model/wires/wire.ts';

export interface LoadOptions {
  readonly gateways: Deployment['gateways'];
  /** The folder of all keys, unique to this trial. */
  readonly folder: string;
  /** The state of the folder before the load. */
  readonly initial: Snapshot;
  readonly seed: number;
}

const MIXED_CALLERS = 8;
const RETRYING_CALLERS = 4;
const SHARED_KEYS = 8;
const VALUE_BYTES = 100;
const TIMEOUT_MS = 5_000;
/** The longest pause between two calls of one caller: enough load for a gap to show, little enough to leave CPU. */
const THINK_MS_MAX = 16;
const PAUSE_AFTER_FAILURE_MS = 20;
const SEED_END = 2 ** 30;
const CIRCUMSTANCES = { login: 'none', limits: 'none', memory: 'ample' } as const;

export class Load {
  readonly history = new History();
  readonly #options: LoadOptions;
  readonly #sharedKeys: readonly string[];
  readonly #ownKeys: readonly string[];
  readonly #callers: Caller[] = [];
  readonly #loops: Promise<void>[] = [];
  /** When each caller last had an answer. */
  readonly #servedAt = new Map<Caller, number>();
  #isStopping = false;

  /** The callers begin at once. */
  constructor(options: LoadOptions) {
    this.#options = options;
    this.#sharedKeys = numberedKeys(`${options.folder}shared/`, SHARED_KEYS);
    this.#ownKeys = numberedKeys(`${options.folder}own/`, RETRYING_CALLERS);
    // Transient errors are allowed at any time. The bounds of the scenario limit their number.
    this.history.faults.from = 0;
    for (let n = 0; n < MIXED_CALLERS; n++)
      this.#start(this.#nextWire(), (caller) => useKey(caller, caller.dice.pick(this.#sharedKeys)));
    for (const key of this.#ownKeys) {
      const wire = new RetryingWire(this.#nextWire(), INSISTENT_RETRIES);
      this.#start(wire, (caller) => insistOnPut(caller, key));
    }
  }

  /** Resolves when every caller has had a new answer. */
  async untilServed(timeoutMs: number): Promise<void> {
    const now = performance.now();
    const isServed = (caller: Caller) => (this.#servedAt.get(caller) ?? 0) > now;
    await eventually('every caller is served', () => this.#callers.every(isServed), timeoutMs);
  }

  /** Ends the load when every call has returned. A last read of each key exposes a lost write. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#loops);
    const keys = [...this.#sharedKeys, ...this.#ownKeys];
    for (const [n, key] of keys.entries()) {
      const caller = this.#callers[n % this.#callers.length]!;
      caller.beginAction(0);
      await getKey(caller, key);
      if (caller.calls.some(hasFailed)) caller.report('progress', 'the last read has failed');
    }
    for (const { wire } of this.#callers) await wire.close();
  }

  /** Checks the history against the store's changes, by the rules of the model. */
  async check(admin: Administrator): Promise<CheckedHistory> {
    const { history } = this;
    const { folder, initial } = this.#options;
    let changes: Change[];
    try {
      changes = await admin.changes(initial.revision);
    } catch (error) {
      const reason = `the changes cannot be read: ${String(error)}`;
      history.violations.push({ rule: 'progress', reason, calls: [] });
      return { history, log: undefined, violations: history.violations };
    }
    const own = changes.filter(({ key }) => key.startsWith(folder));
    const log = new ChangeLog(initial.revision, initial.entries, own);
    return { history, log, violations: violationsOf(history, log, CIRCUMSTANCES) };
  }

  /** Each caller begins at another gateway. */
  #nextWire(): Wire {
    const turn = this.#callers.length;
    const wires = this.#options.gateways.map(({ http, grpc }) =>
      turn % 2 === 0 ? new RestWire(new Http(() => [http], undefined)) : grpcWireOf(grpc),
    );
    return new FailoverWire(wires, turn);
  }

  #start(wire: Wire, action: (caller: Caller) => Promise<unknown>): void {
    const n = this.#callers.length;
    const scene: Scene = {
      history: this.history,
      rights: new Rights(CIRCUMSTANCES.login),
      base: this.#options.initial.revision,
      keysMax: 1,
      hasSmallMemory: false,
      // A cluster that is half upgraded has only the features of the last release.
      version: NEWEST_VERSION,
      drawTimeoutMs: () => TIMEOUT_MS,
    };
    const caller = new Caller(`${n}-${n % 2 === 0 ? 'rest' : 'grpc'}`, 'ann', wire, scene);
    const dice = new Dice(this.#options.seed * (MIXED_CALLERS + RETRYING_CALLERS) + n);
    const loop = async () => {
      while (!this.#isStopping) {
        caller.beginAction(dice.below(SEED_END));
        await action(caller);
        const isServed = !caller.calls.some(hasFailed);
        if (isServed) this.#servedAt.set(caller, performance.now());
        await sleep(isServed ? dice.below(THINK_MS_MAX) : PAUSE_AFTER_FAILURE_MS);
      }
    };
    this.#callers.push(caller);
    this.#loops.push(loop());
  }
}

function useKey(caller: Caller, key: string): Promise<unknown> {
  const { dice } = caller;
  const choice = dice.below(10);
  if (choice < 4) return getKey(caller, key);
  const condition = dice.oneIn(2) ? drawCondition(caller, key) : undefined;
  if (choice === 4) return deleteKey(caller, key, condition);
  const value = caller.drawDocument(key, VALUE_BYTES);
  return putKey(caller, key, { value, ...(condition && { condition }) });
}

async function insistOnPut(caller: Caller, key: string): Promise<void> {
  const { call } = await putKey(caller, key, { value: caller.drawDocument(key, VALUE_BYTES) });
  if (call.code !== 'OK') caller.report('progress', 'a retried write was never acknowledged');
}

function grpcWireOf(address: string): Wire {
  return new GrpcWire({
    addresses: () => [address],
    security: credentials.createInsecure(),
    authorization: undefined,
    turn: 0,
  });
}
