/**
 * The rules `once` and `definite-error`: a success took effect once, an unknown outcome at most once, and a definite
 * error never. The history is strictly serializable, and a weaker read shows one revision that it may show.
 */
import { checkActs, type ToldAct } from '@kvstore/testing';
import type { Call, Claim, Violation } from '../history.ts';
import { attributionOf } from './authors.ts';
import type { ChangeLog } from './change-log.ts';
import { actAt, answerOf, contradictionAt, explains, isRead, makesChanges } from './claims.ts';
import type { Effect, Placed, Placement } from './placement.ts';

export function effectViolations(
  log: ChangeLog,
  claims: readonly Claim[],
  { placed, lost, unexplained }: Placement,
): Violation[] {
  const expiries = unexplained.filter(isExpiry);
  const writes = Map.groupBy(
    claims.filter((claim) => !isRead(claim) || claim.call.code !== 'OK'),
    ({ keys }) => (keys?.length === 1 ? keys[0] : undefined),
  );
  const suspects = ([{ key }]: Effect) => [key, undefined].flatMap((it) => writes.get(it) ?? []);
  const violations = [
    ...unexplained.filter((it) => !isExpiry(it)).map((it) => blame(log, it, suspects(it))),
    ...lost.map(({ call, keys }) => once(`a success has no effect: ${keys?.[0] ?? ''}`, call)),
    ...placed.flatMap((each) => wrongAnswer(log, each) ?? []),
  ];
  // The checker would only repeat these.
  if (violations.length > 0) return violations;
  const acts = [...actsOf(log, placed), ...expiries.map(actOfExpiry)];
  return checkActs(acts, { initial: log.initial }).violations.map(({ rule, reason, operations }) =>
    once(`${rule}: ${reason}`, ...operations.filter((each): each is Call => 'caller' in each)),
  );
}

export function isExpiry(effect: Effect): boolean {
  return effect.every(({ type }) => type === 'expire');
}

function once(reason: string, ...calls: readonly Call[]): Violation {
  return { rule: 'once', reason, calls };
}

/** Names the calls that would have had this effect. */
function blame(log: ChangeLog, effect: Effect, suspects: readonly Claim[]): Violation {
  const [{ revision, type, key, entry }] = effect;
  const what = `revision ${revision} (${type} ${key} ${entry?.value ?? ''}, of ${effect.length})`;
  const culprits = suspects.filter((claim) => explains(log, claim, revision));
  const failed = culprits.filter(({ answer, call }) => answer !== 'unknown' && call.code !== 'OK');
  if (failed.length > 0) {
    const calls = failed.map(({ call }) => call);
    return { rule: 'definite-error', reason: `a call that failed made a change: ${what}`, calls };
  }
  const makers = suspects.filter((claim) => makesChanges(log, claim, revision));
  if (culprits.length === 0 && makers.length > 0) {
    const reason = `a revision has a wrong author or message: ${attributionOf(effect[0])} at ${what}`;
    return { rule: 'author', reason, calls: makers.map(({ call }) => call) };
  }
  const cause = culprits.length > 0 ? 'a call took effect twice' : 'no call explains a change';
  return once(`${cause}: ${what}`, ...culprits.map(({ call }) => call));
}

function wrongAnswer(log: ChangeLog, placed: Placed): Violation | undefined {
  const { claim, revision } = placed;
  const { weakFrom } = answerOf(claim) ?? {};
  // The log has no state below its base to compare with.
  if (weakFrom !== undefined && weakFrom <= revision && revision < log.base) return undefined;
  const reason =
    revision < (weakFrom ?? 0)
      ? `it is older than ${weakFrom}`
      : contradictionAt(log, claim, placed);
  if (reason === undefined) return undefined;
  return once(`an answer is wrong: at revision ${revision}, ${reason}`, claim.call);
}

function actsOf(log: ChangeLog, placed: readonly Placed[]): ToldAct[] {
  const acts = placed
    .filter(({ claim }) => answerOf(claim)?.weakFrom === undefined)
    .map((each) => ({
      ...(isRead(each.claim) ? actOfRead(each) : actAt(log, each.claim, each)),
      operation: each.isCertain ? each.claim.call : { ...each.claim.call, return: Infinity },
    }));
  const batches = Map.groupBy(acts, (act) => (act.told.changed ? act.told.revision : act));
  return Array.from(batches.values(), joined);
}

/** The checker knows no log time, so it gets only the order of a read. `wrongAnswer` has checked its content. */
function actOfRead({ claim, revision }: Placed): ToldAct {
  const told = { revision, changed: false, succeeded: true, failed: undefined, steps: [] };
  return { operation: claim.call, compares: [], success: [], failure: [], told };
}

/** The writes of a client's batch are one transaction, which takes effect during all of their calls. */
function joined(acts: readonly ToldAct[]): ToldAct {
  const first = acts[0] as ToldAct;
  if (acts.length === 1) return first;
  return {
    operation: {
      ...first.operation,
      call: Math.max(...acts.map(({ operation }) => operation.call)),
      return: Math.min(...acts.map(({ operation }) => operation.return)),
    },
    compares: acts.flatMap(({ compares }) => compares),
    success: acts.flatMap(({ success }) => success),
    failure: [],
    told: { ...first.told, steps: acts.map(({ told }) => told.steps[0] ?? {}) },
  };
}

function actOfExpiry(effect: Effect): ToldAct {
  const [{ revision }] = effect;
  const steps = effect.map(() => ({ existed: true }));
  return {
    operation: { call: 0, return: Infinity },
    compares: [],
    success: effect.map(({ key }) => ({ kind: 'delete', key })),
    failure: [],
    told: { revision, changed: true, succeeded: true, failed: undefined, steps },
  };
}
