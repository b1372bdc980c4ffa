/**
 * Combines the features of one state machine, so that the core calls each hook as one function. If
 * only one feature provides a hook, its function is used directly, so writes do not iterate over
 * the features.
 */
import { assert, Instances } from '@kvstore/std';
import type { ApplyFeature, ApplyHooks } from './apply-feature.ts';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import { DefinitionKinds } from './definition-kinds.ts';
import type { KeyspaceFeatures } from '../keys/keyspace-hooks.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import type { Query, QueryRun } from '../queries/query.ts';
import type { SystemState } from '../system-state.ts';

export interface OpenFeatures extends ApplyHooks, KeyspaceFeatures {
  query(query: Query, run: QueryRun): void;
}

export function openFeatures(
  list: readonly ApplyFeature[],
  keyspace: Keyspace,
  store: TrackedStore,
  state: SystemState,
): OpenFeatures {
  const features = list.map((each) => each.open(keyspace, store, state));
  const hooks = <Name extends keyof ApplyHooks>(name: Name) =>
    features.map((each) => each[name]).filter((hook) => hook !== undefined) as ApplyHooks[Name][];
  // Derived data is what a feature computes from a key's value, such as index rows.
  assert(hooks('lookUpDerived').length <= 1, 'at most one feature may provide derived data');
  const commands = new Map(features.flatMap((each) => Object.entries(each.commands ?? {})));
  const queries = new Map(features.flatMap((each) => Object.entries(each.queries ?? {})));
  return {
    tables: new Instances([new DefinitionKinds(list), ...features.flatMap(({ tables }) => tables)]),
    apply(command) {
      const apply = commands.get(command.kind);
      assert(apply !== undefined, 'no feature applies this kind of command');
      return apply(command as never);
    },
    query(query, run) {
      const answer = queries.get(query.kind);
      assert(answer !== undefined, 'no feature answers this kind of query');
      answer(query as never, run);
    },
    beginEntry: callAll(hooks('beginEntry')),
    endEntry: callAll(hooks('endEntry')),
    flush: callAll(hooks('flush')),
    hasWork: isAnyTrue(hooks('hasWork')),
    refuseCommand: firstResult(hooks('refuseCommand')),
    refuseValues: firstResult(hooks('refuseValues')),
    isMetered: isAnyTrue(hooks('isMetered')),
    refuseGrowth: firstResult(hooks('refuseGrowth')),
    countersOfKey: firstResult(hooks('countersOfKey')),
    refuseKeyGrowth: firstResult(hooks('refuseKeyGrowth')),
    lookUpDerived: firstResult(hooks('lookUpDerived')),
    updateDerived: callAll(hooks('updateDerived')),
    derivedWork: firstResult(hooks('derivedWork')),
    derivedRemovalWork: firstResult(hooks('derivedRemovalWork')),
    pairsPerWrite: firstResult(hooks('pairsPerWrite')),
    keyWritten: callAll(hooks('keyWritten')),
    usageChanged: callAll(hooks('usageChanged')),
    keyUsageChanged: callAll(hooks('keyUsageChanged')),
    uploadCharged: callAll(hooks('uploadCharged')),
    historyDropped: callAll(hooks('historyDropped')),
    isStandby: isAnyTrue(hooks('isStandby')),
    promoted: callAll(hooks('promoted')),
    startedOver: callAll(hooks('startedOver')),
    heldRevisions: () => hooks('heldRevisions').flatMap((hook) => hook()),
  };
}

type Hook<Args extends unknown[], Result> = (...args: Args) => Result;

function callAll<Args extends unknown[]>(hooks: readonly Hook<Args, void>[]): Hook<Args, void> {
  if (hooks.length === 0) return () => undefined;
  return hooks.reduce((earlier, next) => (...args) => {
    earlier(...args);
    next(...args);
  });
}

function firstResult<Args extends unknown[], Result>(
  hooks: readonly Hook<Args, Result | undefined>[],
): Hook<Args, Result | undefined> {
  if (hooks.length === 0) return () => undefined;
  return hooks.reduce(
    (earlier, next) =>
      (...args) =>
        earlier(...args) ?? next(...args),
  );
}

function isAnyTrue<Args extends unknown[]>(
  hooks: readonly Hook<Args, boolean>[],
): Hook<Args, boolean> {
  if (hooks.length === 0) return () => false;
  return hooks.reduce(
    (earlier, next) =>
      (...args) =>
        earlier(...args) || next(...args),
  );
}
