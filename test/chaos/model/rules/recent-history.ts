/**
 * The rule `history`: without `kvstore:history`, a guest or a person with rights by claims learns no value that was
 * replaced more than two minutes before its request, and is refused no younger state.
 */
import type { Call, RecordedWatch, Violation } from '../history.ts';
import type { ChangeLog } from './change-log.ts';

export interface Version {
  readonly key: string;
  readonly modRevision: number;
}

/** A read that began after the clocks had jumped. */
export interface PastRead {
  readonly call: Call;
  /** The revision that it asked for. Undefined for the history of a key. */
  readonly revision: number | undefined;
  /** The values in its answer. Undefined if the answer depends on the whole state, as a count does. */
  readonly versions: readonly Version[] | undefined;
}

export interface Ageing {
  /** The changes up to this revision are older than two minutes for these reads and watches. */
  readonly revision: number;
  /** The states from this revision on are certainly younger, until the time `youngUntil`. */
  readonly youngFrom: number;
  readonly youngUntil: number;
  readonly reads: readonly PastRead[];
  readonly watches: readonly RecordedWatch[];
}

export function historyViolations(log: ChangeLog, ageing: Ageing): Violation[] {
  const isOld = ({ key, modRevision }: Version) =>
    log.revisionsOf([key], modRevision, ageing.revision).length > 0;
  const flawOf = ({ call, revision = Infinity, versions }: PastRead): string | undefined => {
    if (call.code === 'REVISION_COMPACTED') {
      const isYoung = revision >= ageing.youngFrom && call.return < ageing.youngUntil;
      return isYoung ? 'was refused a state of the last two minutes' : undefined;
    }
    if (call.code !== 'OK') return undefined;
    const hasLearned = versions?.some(isOld) ?? revision < ageing.revision;
    return hasLearned ? 'has learned what was replaced more than two minutes ago' : undefined;
  };
  const violations = ageing.reads.flatMap((read): Violation[] => {
    const flaw = flawOf(read);
    const reason = `${read.call.caller} ${flaw}, by ${read.call.name}`;
    return flaw === undefined ? [] : [{ rule: 'history', reason, calls: [read.call] }];
  });
  for (const { caller, query, messages } of ageing.watches) {
    const old = messages.flatMap(versionsOf).find(isOld);
    if (old === undefined) continue;
    const reason = `${caller} has learned ${JSON.stringify(old)}, by the watch ${JSON.stringify(query)}`;
    violations.push({ rule: 'history', reason, calls: [] });
  }
  return violations;
}

function versionsOf({ events }: RecordedWatch['messages'][number]): Version[] {
  return events.flatMap(({ type, key, entry, previous }) =>
    [type === 'put' ? entry : undefined, previous].flatMap((seen) =>
      seen?.modRevision ? [{ key, modRevision: seen.modRevision }] : [],
    ),
  );
}
