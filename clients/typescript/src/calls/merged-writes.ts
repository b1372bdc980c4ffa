/**
 * Sends consecutive writes of one key together, so that a burst does not take a request for each
 * call. `Batches` cannot do that, because a transaction may write a key only once.
 *
 * Such writes form a run, which has one place in `CallOrder`. It takes more writes until its turn
 * comes, or another call queues behind it.
 *
 * Invariants
 *   1. only calls with the same token are merged
 *   2. merged calls are sent again one by one only if the store has said that nothing was changed
 */
import { Credentials } from '../http/credentials.ts';
import type { InSpan } from '../http/tracing.ts';
import type { Transport } from '../http/transport.ts';
import { WaitingCall } from '../http/waiting-call.ts';
import { KvError } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import { rethrow } from '../runtime/rethrow.ts';
import { copyOfError } from './call-errors.ts';
import type { CallOrder, Place } from './call-order.ts';

export const MERGED_WRITES_MAX = 1_024;

export interface Merging {
  readonly key: string;
  /** Only writes with the same scope form a run. */
  readonly scope: string;
  /** Whether reads that were called earlier may see this write. */
  readonly passesReads?: boolean;
}

export interface MergeableWrite extends Merging {
  readonly namespace: string;
  /** A run sends one write for each operation, in the order of their last calls. */
  readonly operation: string;
  readonly options: CallOptions;
  /** What an increment adds. */
  readonly amount?: number;
  /** How many of `waiting`, which begin with this one, to send next. Default: all. */
  countToSend?(waiting: readonly this[], activeRuns: number): number;
  /**
   * Carries out `writes`, which end with this one, and returns the result or `KvError` of each. The
   * writes after the last result were not applied, and wait again.
   */
  send(
    writes: readonly this[],
    credentials: Credentials,
    options: CallOptions,
  ): Promise<readonly unknown[]>;
}

interface Member {
  readonly write: MergeableWrite;
  readonly call: WaitingCall<unknown>;
  readonly caller: Credentials;
  readonly inSpan: InSpan;
  /** Undefined until the token has been read, and empty if the caller has none. */
  token?: string;
}

interface Run {
  readonly place: Place;
  readonly members: Member[];
}

export class MergedWrites {
  readonly #transport: Transport;
  readonly #order: CallOrder;
  readonly #waitingRuns = new Map<string, Run>();
  /** The number of runs that are being sent. */
  #activeRuns = 0;

  constructor(transport: Transport, order: CallOrder) {
    this.#transport = transport;
    this.#order = order;
  }

  run(write: MergeableWrite, credentials: Credentials): Promise<unknown> {
    const { namespace, key, scope, options } = write;
    const { timeout, defaultTimeout, retry } = options;
    const id = JSON.stringify([namespace, key, scope, timeout, defaultTimeout, retry]);
    const waiting = this.#waitingRuns.get(id);
    const run = waiting && this.#mayJoin(waiting, write) ? waiting : this.#queueRun(id, write);
    const call = new WaitingCall(this.#transport, options);
    if (run === waiting || run.place.earlier.length > 0) call.limitWait();
    const inSpan = this.#transport.tracing.currentSpan();
    run.members.push({ write, call, inSpan, caller: credentials.ofCaller() });
    return call.result;
  }

  #mayJoin({ place, members }: Run, { namespace, key, passesReads }: MergeableWrite): boolean {
    if (members.length === MERGED_WRITES_MAX) return false;
    const behind = this.#order.queuedBehind(place, namespace, key);
    return behind === 'nothing' || (behind === 'reads' && passesReads === true);
  }

  #queueRun(id: string, { namespace, key }: MergeableWrite): Run {
    const place = this.#order.enqueue({ namespace, keys: [key], isWrite: true });
    const run: Run = { place, members: [] };
    this.#waitingRuns.set(id, run);
    const start = async (): Promise<void> => {
      if (this.#waitingRuns.get(id) === run) this.#waitingRuns.delete(id);
      this.#activeRuns++;
      await (run.members.length === 1 ? this.#send(run.members) : this.#sendByToken(run.members));
      this.#activeRuns--;
      place.leave();
    };
    Promise.all(place.earlier).then(start).catch(rethrow);
    return run;
  }

  async #sendByToken(members: readonly Member[]): Promise<void> {
    const tokenReads = members.map((member) => this.#readToken(member));
    let start = 0;
    while (start < members.length) {
      // A call does not wait for the tokens of later calls.
      await tokenReads[start];
      const token = members[start]?.token;
      let end = start + 1;
      while (token !== undefined && members[end]?.token === token) end++;
      for (const group of byOperation(members.slice(start, end))) await this.#sendInParts(group);
      start = end;
    }
  }

  async #readToken(member: Member): Promise<void> {
    const { options } = member.write;
    const timeoutMs = this.#transport.timeoutOf(options);
    try {
      member.token = (await member.caller.readWithin(timeoutMs, options.signal)) ?? '';
    } catch (thrown) {
      member.call.reject(thrown);
    }
  }

  async #sendInParts(members: readonly Member[]): Promise<void> {
    let waiting = members;
    while (waiting.length > 0) {
      const writes = waiting.map(({ write }) => write);
      const count = writes[0]?.countToSend?.(writes, this.#activeRuns) ?? writes.length;
      waiting = [...(await this.#send(waiting.slice(0, count))), ...waiting.slice(count)];
    }
  }

  /** Returns the members that have yet to be sent. */
  async #send(all: readonly Member[]): Promise<readonly Member[]> {
    const members = all.filter(({ call }) => call.start());
    const last = members.at(-1);
    if (last === undefined) return [];
    const isAlone = members.length === 1;
    const writes = members.map(({ write }) => write);
    const callers = members.map(({ caller }) => caller);
    // One caller must not cancel the calls of the others.
    const { signal: _, ...shared } = last.write.options;
    const options = isAlone ? last.write.options : shared;
    const credentials = isAlone
      ? last.caller
      : Credentials.ofBatch(last.token || undefined, callers);
    try {
      const results = await last.inSpan(() => last.write.send(writes, credentials, options));
      members.forEach(({ call }, i) => {
        if (i >= results.length) call.limitWait();
        else if (results[i] instanceof KvError) call.reject(results[i]);
        else call.resolve(results[i]);
      });
      return members.slice(results.length);
    } catch (thrown) {
      if (isAlone) last.call.reject(thrown);
      else if (isRefusalOfValue(thrown)) {
        for (const { call } of members) call.limitWait();
        for (const member of members) await this.#send([member]);
      } else for (const { call } of members) call.reject(copyOfError(thrown));
      return [];
    }
  }
}

/** Returns the groups in the order of their last members. */
function byOperation(members: readonly Member[]): Iterable<Member[]> {
  const groups = new Map<string, Member[]>();
  for (const member of members) {
    const { operation } = member.write;
    const group = groups.get(operation) ?? [];
    group.push(member);
    groups.delete(operation);
    groups.set(operation, group);
  }
  return groups.values();
}

/** Whether some of the calls might succeed alone, as the increments before an overflow do. */
function isRefusalOfValue(thrown: unknown): boolean {
  return KvError.is(
    thrown,
    'CONDITION_FAILED',
    'INVALID_ARGUMENT',
    'QUOTA_EXCEEDED',
    'SCHEMA_VIOLATION',
    'UNIQUE_VIOLATION',
    'VALUE_TOO_LARGE',
  );
}
