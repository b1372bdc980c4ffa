/**
 * A simulated client that reads past revisions: it sets how much history is kept, drops some by
 * hand, and reads keys as they were. Often it first makes the store skip revisions, as a restore
 * does, if nothing has been written yet. Its results are checked against what was committed (S14).
 */
import type { Revision } from '@kvstore/std';
import { HISTORY_AGE_MS_MIN, type WriteRequest } from '@kvstore/state-machine';
import type { ClientAccess } from './client-access.ts';
import { getRequest, NAMESPACE } from './client-requests.ts';
import { Dice } from '../dice.ts';
import type { SimOptions } from '../sim-options.ts';

const PAUSE_MS_MEAN = 60;
const SKIPPED_MAX = 1_000_000;
const WRITE = { namespace: NAMESPACE, principal: 'sim', idempotencyKey: undefined } as const;

export interface PastRead {
  readonly key: string;
  readonly at: Revision;
  /** Undefined if the key did not exist. */
  readonly value: Uint8Array | undefined;
  /** The oldest readable revision, if the read failed because its revision was compacted. */
  readonly oldest: number | undefined;
}

export class HistoryClient {
  readonly reads: PastRead[] = [];
  readonly #access: ClientAccess;
  readonly #timeoutMs: number;
  readonly #keys: number;
  readonly #dice: Dice;
  readonly #onAdvanced: () => void;
  #seen = 0;
  #isRuleSet = false;
  #stopping = false;

  /** `onAdvanced` is called when the store has skipped revisions. */
  constructor(access: ClientAccess, { seed, workload }: SimOptions, onAdvanced: () => void) {
    const { timeoutMs, keys } = workload;
    this.#onAdvanced = onAdvanced;
    this.#access = access;
    this.#timeoutMs = timeoutMs;
    this.#keys = keys;
    this.#dice = new Dice(seed, 'history-client');
  }

  stop(): void {
    this.#stopping = true;
  }

  async run(): Promise<void> {
    if (this.#dice.chance(0.7)) await this.#advance();
    for (let at = 0; !this.#stopping; at++) {
      if (!this.#isRuleSet) await this.#setRule(at);
      else if (this.#dice.chance(0.1)) await this.#compact(at);
      else await this.#read(at);
      await this.#access.pause(this.#dice.exponential(PAUSE_MS_MEAN));
    }
  }

  async #advance(): Promise<void> {
    const to = this.#dice.between(1, SKIPPED_MAX) as Revision;
    if (await this.#write(0, { ...WRITE, kind: 'advance-revision', to })) this.#onAdvanced();
  }

  async #setRule(at: number): Promise<void> {
    const revisions = this.#dice.pick([0, 3, 30]);
    const rule = { kind: 'set-retention', ageMs: HISTORY_AGE_MS_MIN, revisions } as const;
    this.#isRuleSet = await this.#write(at, { ...WRITE, ...rule });
  }

  async #compact(at: number): Promise<void> {
    const revision = this.#dice.between(0, this.#seen) as Revision;
    await this.#write(at, { ...WRITE, kind: 'compact', revision });
  }

  async #write(at: number, request: WriteRequest): Promise<boolean> {
    const gateway = await this.#access.gateway(at);
    const answered = await this.#access.ask(gateway, (kv) => kv.write(request, this.#timeoutMs));
    return answered?.kind === 'decided' && answered.outcome.kind === 'retained';
  }

  /** Reads mostly recent revisions, because older ones are usually compacted. */
  async #read(client: number): Promise<void> {
    const key = `k${this.#dice.below(this.#keys)}`;
    const at = Math.max(0, this.#seen - Math.floor(this.#dice.exponential(20))) as Revision;
    // Revision 0 means the current revision.
    const isPast = at > 0;
    const gateway = await this.#access.gateway(client);
    const request = { ...getRequest(key, { kind: 'linearizable' }), atRevision: at };
    const answered = await this.#access.ask(gateway, (kv) => kv.get(request, this.#timeoutMs));
    if (answered === undefined) return;
    if (answered.kind === 'failure') {
      if (answered.code !== 'REVISION_COMPACTED') return;
      const oldest = Number(answered.extra?.['oldest']);
      this.#seen = Math.max(this.#seen, oldest);
      this.reads.push({ key, at, value: undefined, oldest });
      return;
    }
    this.#seen = Math.max(this.#seen, answered.revision);
    const value = answered.kind === 'found' ? answered.entry.value : undefined;
    if (isPast) this.reads.push({ key, at, value, oldest: undefined });
  }
}
