/**
 * The interface through which a feature extends the state machine (`libs/features/DESIGN.md`). The
 * invariants of `StateMachine` apply to a feature too: it must be deterministic, and keep no state
 * that it cannot read back from the store.
 */
import type { WriteCommand } from '../commands/command.ts';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import type { DefinitionKind } from './definition-kind.ts';
import type { KeyspaceHooks } from '../keys/keyspace-hooks.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import type { Outcome, Rejected } from '../outcomes/outcome.ts';
import type { Query, QueryRun } from '../queries/query.ts';
import type { SystemState } from '../system-state.ts';
import type { Pause } from './pause.ts';

export interface ApplyFeature {
  readonly definitionKinds: readonly DefinitionKind[];
  /** Loads the feature's tables. Those of other features are not available yet. Throws `DecodeError`. */
  open(keyspace: Keyspace, store: TrackedStore, state: SystemState): OpenFeature;
}

export interface OpenFeature extends Partial<ApplyHooks> {
  /** `Keyspace.featureTable` finds these tables by their class. */
  readonly tables: readonly object[];
  /**
   * The handlers of the feature's commands, by kind. A command reaches its handler if the command's
   * `WriteType` calls `KeyspaceFeatures.apply`.
   */
  readonly commands?: {
    readonly [Each in WriteCommand as Each['kind']]?: (command: Each) => Outcome;
  };
  /** Each handler appends the fields of its result to `writer`. */
  readonly queries?: {
    readonly [Each in Query as Each['kind']]?: (query: Each, run: QueryRun) => void;
  };
}

/**
 * Hooks run in the order in which the features are listed. If several features would refuse a
 * command, the first refusal is its outcome.
 */
export interface ApplyHooks extends KeyspaceHooks {
  /**
   * Runs after expiry and before the commands of an entry. It may take a bounded step of pending work.
   * `pause` may decide that step only in an entry without commands.
   */
  readonly beginEntry: (hasCommands: boolean, pause: Pause) => void;
  readonly endEntry: (hasCommands: boolean) => void;
  /** Writes what has changed in memory to the store. */
  readonly flush: () => void;
  /**
   * Whether the feature has pending work that is not paused. While it does, the leader appends
   * entries without commands, so that the work proceeds.
   */
  readonly hasWork: (pause: Pause) => boolean;

  /**
   * Checks a valid command before it is applied. This refusal is not stored under the command's
   * idempotency key.
   */
  readonly refuseCommand: (command: WriteCommand) => Rejected | undefined;
}
