/**
 * The store for the model test: the real state machine in virtual time, behind clients that are
 * slow, fail, stall and die.
 */
import type { DefinitionsClient, FeedSource, QueryAnswer } from '@kvstore/cluster-client';
import { failure, isFailure } from '@kvstore/contract';
import { APPLY_FEATURES, DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  type Change,
  type Command,
  decodeCommand,
  decodeResult,
  type EncodableCommand,
  encodeCommand,
  FEATURE_LEVEL,
  type Outcome,
  type Query,
  StateMachine,
} from '@kvstore/state-machine';
import { assert, ByteWriter, logIndex, logTimeMs, term } from '@kvstore/std';
import { changes, type Dice, MemoryOrderedStore, VirtualTime } from '@kvstore/testing';

/** The state of a gateway process, as far as it affects requests. */
export interface Life {
  isDead: boolean;
  stalledUntilMs: number;
}

export class SimulatedStore {
  readonly time = new VirtualTime(1_000_000);
  readonly machine = new StateMachine(new MemoryOrderedStore(), APPLY_FEATURES);
  /** The complete history of changes. */
  readonly history: Change[] = [];
  /** Added to the wall clock and to log time. */
  skippedMs = 0;
  isFaulty = true;
  readonly #dice: Dice;
  #session = 0;

  constructor(dice: Dice) {
    this.#dice = dice;
    const registered = this.apply({ kind: 'register-session', ttlMs: Number.MAX_SAFE_INTEGER });
    assert(registered.kind === 'session-registered', 'no session');
    this.#session = registered.session;
    this.apply({ kind: 'raise-level', level: FEATURE_LEVEL, sessions: 'any' });
  }

  get wallMs(): number {
    return this.time.nowMs + this.skippedMs;
  }

  apply(request: EncodableCommand): Outcome {
    const writer = new ByteWriter();
    encodeCommand(writer, request);
    const commands: Command[] = [decodeCommand(writer.finish())];
    const { appliedIndex, revision } = this.machine;
    const batchNo = appliedIndex + 1;
    const [done] = this.machine.apply({
      index: logIndex(batchNo),
      term: term(1),
      opening: false,
      stamp: logTimeMs(this.wallMs),
      batches: [{ session: this.#session, batchNo, doneBelow: batchNo, commands }],
    }).outcomes;
    const made = this.ask(changes(revision, { bytesMax: 1e9 }));
    assert(made.kind === 'answered' && done?.kind === 'applied', 'an entry has failed');
    this.history.push(...made.result.changes);
    return done.outcomes[0] as Outcome;
  }

  ask<Asked extends Query>(query: Asked): QueryAnswer<Asked> {
    const result = decodeResult<Asked>(
      query.kind,
      this.machine.query(query, () => false),
    );
    if ('kind' in result) return failure('REVISION_COMPACTED', result.kind);
    return { kind: 'answered', result, revision: this.machine.revision };
  }

  /** Simulates the network delay of a message from or to a gateway. */
  async travel(life: Life, ms = this.#dice.below(40)): Promise<void> {
    const waitMs = Math.max(ms, life.stalledUntilMs - this.time.nowMs);
    await new Promise<void>((resolve) => this.time.after(waitMs, () => life.isDead || resolve()));
  }

  clientOf(life: Life): FeedSource & DefinitionsClient {
    const dice = this.#dice;
    const fails = (): boolean => this.isFaulty && dice.oneIn(40);
    return {
      definitionKinds: DEFINITION_KINDS,
      clusterTag: 0xc1,
      write: async (request) => {
        await this.travel(life);
        const outcome = fails() ? undefined : this.apply(request);
        await this.travel(life);
        return outcome === undefined || fails()
          ? failure('COMMIT_UNKNOWN', '')
          : { kind: 'decided', outcome };
      },
      query: async (query) => {
        const answer = this.ask('limit' in query ? { ...query, limit: 1 + dice.below(4) } : query);
        await this.travel(life);
        return fails() ? failure('UNAVAILABLE', '') : answer;
      },
      nextChanges: async (at, waitMs) => {
        await this.travel(life, this.machine.revision < at.revision ? dice.below(waitMs) : 0);
        const { revision } = this.machine;
        // Small pages end within revisions.
        const answer = this.ask(changes(0, { at, bytesMax: dice.pick([150, 1_000, 100_000]) }));
        await this.travel(life);
        if (fails()) return { kind: 'failed' };
        if (revision < at.revision) return { kind: 'none', revision };
        return isFailure(answer)
          ? { kind: 'unreadable' }
          : { kind: 'changes', result: answer.result, revision };
      },
    };
  }
}
