/**
 * Estimates which keys this gateway has read and written most in the last minute.
 *
 * An access that is not sampled only decrements a counter. Each window of ten seconds begins by
 * sampling every access, so the figures of a quiet store are exact. As samples accumulate, the
 * stride (the mean gap between samples) doubles, up to 64. Gaps are random, so that no pattern of
 * requests hides a key, and a sample is weighted by the stride.
 *
 * Invariant: a window holds at most `KEYS_MAX` keys. When it is full, it drops the colder half.
 */
import type { GatewayThread, ThreadChannel } from '@kvstore/lifecycle';
import { type KeyAccesses, type KeyMonitor, type SampledKeys, decodeKey } from '@kvstore/service';
import type { WriteRequest } from '@kvstore/state-machine';

interface Window {
  readonly startMs: number;
  /** Keyed by namespace and key. */
  keys: Map<string, KeyAccesses>;
  samples: number;
}

const WINDOW_MS = 10_000;
const COVERED_MS = 60_000;
const STRIDE_MAX = 64;
const SAMPLES_PER_DOUBLING = 256;
const KEYS_MAX = 512;

export class KeySampler implements KeyMonitor {
  readonly #nowMs: () => number;
  readonly #random: () => number;
  readonly #startMs: number;
  /** The oldest first. */
  #windows: Window[] = [];
  #stride = 1;
  /** The number of accesses until the next sample. */
  #untilNextSample = 1;
  #threads: ThreadChannel<undefined, SampledKeys> | undefined;

  constructor(nowMs = () => performance.now(), random = Math.random) {
    this.#nowMs = nowMs;
    this.#random = random;
    this.#startMs = nowMs();
  }

  /** Lets the samplers of this node's gateway threads request each other's reports. */
  shareWith(thread: GatewayThread | undefined): this {
    this.#threads = thread?.channel('hot keys', () => this.report());
    return this;
  }

  read(namespace: string, key: Uint8Array): void {
    this.#countAccess(namespace, key, 'reads');
  }

  /**
   * Counts an access for each single key that the request writes, and for each `get` of a plain
   * transaction. Ranges and nested branches are not counted. An upload is counted at its final put,
   * not at `upload-begin`.
   */
  recordWrite(request: WriteRequest): void {
    const { namespace } = request;
    if (request.kind === 'transaction') {
      // Only the state machine knows which branch runs. Assume `success`, as most transactions
      // succeed.
      for (const { kind, key } of request.success) {
        this.#countAccess(namespace, key, kind === 'get' ? 'reads' : 'writes');
      }
    } else if (request.kind === 'nested-transaction') {
      for (const each of request.success) {
        if (each.kind !== 'put' && each.kind !== 'delete') continue;
        const isRange = each.kind === 'delete' && each.end !== undefined;
        if (isRange) continue;
        this.#countAccess(namespace, each.key, 'writes');
      }
    } else if ('key' in request && request.kind !== 'upload-begin') {
      this.#countAccess(namespace, request.key, 'writes');
    }
  }

  report(): SampledKeys {
    const nowMs = this.#nowMs();
    this.#rotate(nowMs);
    const all = this.#windows.flatMap(({ keys }) => [...keys.values()]);
    const seconds = Math.ceil(
      (nowMs - Math.max(this.#coveredFromMs(nowMs), this.#startMs)) / 1_000,
    );
    return { seconds: Math.max(seconds, 1), keys: sumByKey(all) };
  }

  async reportOfAllThreads(): Promise<SampledKeys> {
    const own = this.report();
    const others = await this.#threads?.askOthers(undefined);
    return others === undefined
      ? own
      : { ...own, keys: sumByKey([own, ...others].flatMap(({ keys }) => keys)) };
  }

  #countAccess(namespace: string, key: Uint8Array, kind: 'reads' | 'writes'): void {
    this.#untilNextSample -= 1;
    if (this.#untilNextSample === 0) this.#sample(namespace, key, kind);
  }

  #sample(namespace: string, bytes: Uint8Array, kind: 'reads' | 'writes'): void {
    const window = this.#rotate(this.#nowMs());
    const key = decodeKey(bytes);
    const id = `${namespace}/${key}`;
    let accesses = window.keys.get(id);
    if (accesses === undefined) {
      if (window.keys.size === KEYS_MAX) {
        const sorted = [...window.keys].sort(([, a], [, b]) => hottestFirst(a, b));
        window.keys = new Map(sorted.slice(0, KEYS_MAX / 2));
      }
      accesses = { namespace, key, reads: 0, writes: 0 };
      window.keys.set(id, accesses);
    }
    accesses[kind] += this.#stride;
    window.samples += 1;
    if (window.samples % SAMPLES_PER_DOUBLING === 0) {
      this.#stride = Math.min(2 * this.#stride, STRIDE_MAX);
    }
    // The gap is uniform from 1 to 2 × stride − 1, so its mean is the stride.
    this.#untilNextSample = 1 + Math.floor(this.#random() * (2 * this.#stride - 1));
  }

  /** Starts a new window if one is due, and returns the current window. */
  #rotate(nowMs: number): Window {
    const last = this.#windows.at(-1);
    if (last !== undefined && nowMs < last.startMs + WINDOW_MS) return last;
    const fromMs = this.#coveredFromMs(nowMs);
    const window = { startMs: this.#windowStartMs(nowMs), keys: new Map(), samples: 0 };
    this.#windows = [...this.#windows.filter(({ startMs }) => startMs >= fromMs), window];
    this.#stride = this.#untilNextSample = 1;
    return window;
  }

  #windowStartMs(nowMs: number): number {
    return Math.floor(nowMs / WINDOW_MS) * WINDOW_MS;
  }

  /**
   * The start of the oldest window that a report covers, which is `COVERED_MS` before the end of
   * the current window.
   */
  #coveredFromMs(nowMs: number): number {
    return this.#windowStartMs(nowMs) + WINDOW_MS - COVERED_MS;
  }
}

/** Adds up the accesses of each key, and sorts the sums with the hottest key first. */
function sumByKey(accesses: readonly KeyAccesses[]): KeyAccesses[] {
  const sums = new Map<string, KeyAccesses>();
  for (const each of accesses) {
    const id = `${each.namespace}/${each.key}`;
    const { reads = 0, writes = 0 } = sums.get(id) ?? {};
    sums.set(id, { ...each, reads: reads + each.reads, writes: writes + each.writes });
  }
  return [...sums.values()].sort(hottestFirst);
}

function hottestFirst(a: KeyAccesses, b: KeyAccesses): number {
  return b.reads + b.writes - (a.reads + a.writes);
}
