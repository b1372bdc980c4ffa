/** An election is a lock whose value describes the leader, so candidates can use any protocol. */
import { checkName } from '../model/checks.ts';
import type { CallOptions } from '../model/options.ts';
import type { Host } from './host.ts';
import type { Leader, Leadership, LeadOptions } from './leadership.ts';
import { load } from './load.ts';

export class Election<Value = unknown> {
  readonly name: string;
  readonly #host: Host;

  constructor(host: Host, name: string) {
    checkName(name, 'the name of an election');
    this.name = name;
    this.#host = host;
  }

  /**
   * Runs `job` whenever this candidate leads, and stands again after a loss or an outage. Resigns and
   * settles when the job ends while it leads, when `signal` aborts, and when the client closes.
   * Rejects if the job throws while it leads.
   */
  async lead(
    job: (leadership: Leadership) => unknown,
    options: LeadOptions<Value> = {},
  ): Promise<void> {
    return (await load()).lead(this.#host, this.name, job, options);
  }

  /** Undefined if nobody leads. */
  async leader(options?: CallOptions): Promise<Leader<Value> | undefined> {
    return (await load()).readLeader<Value>(this.#host, this.name, options);
  }

  /** Yields the current leader, and then each change. */
  async *observe(
    options: Pick<CallOptions, 'signal'> = {},
  ): AsyncGenerator<Leader<Value> | undefined, void> {
    yield* (await load()).observeLeaders<Value>(this.#host, this.name, options);
  }
}
