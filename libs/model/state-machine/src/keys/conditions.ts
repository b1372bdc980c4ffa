/** Evaluates the conditions of a command against the key as it was before the command. */
import { assertNever, type Revision } from '@kvstore/std';
import type { Condition } from '../commands/write.ts';
import type { LoadedKey } from './key-change.ts';
import type { Keyspace } from './keyspace.ts';
import { RejectCode, type Rejected, rejected } from '../outcomes/outcome.ts';

/** The attributes of a key that conditions use. Undefined stands for a missing key. */
interface Subject {
  readonly modRevision: Revision;
  readonly version: number;
}

/** The first condition that does not hold. Undefined if all hold. */
export function firstFailed(
  conditions: readonly Condition[],
  subject: Subject | undefined,
): Condition | undefined {
  for (const condition of conditions) if (!holds(condition, subject)) return condition;
  return undefined;
}

/** The outcome if a condition does not hold. Undefined if all hold. */
export function refusedByConditions(
  { revision }: Keyspace,
  conditions: readonly Condition[],
  { live }: LoadedKey,
): Rejected | undefined {
  const failed = firstFailed(conditions, live);
  if (failed === undefined) return undefined;
  return rejected(RejectCode.conditionFailed, revision, failed.kind, live);
}

function holds(condition: Condition, subject: Subject | undefined): boolean {
  switch (condition.kind) {
    case 'mod-revision-in':
      return subject !== undefined && condition.revisions.includes(subject.modRevision);
    case 'mod-revision-not-in':
      return subject === undefined || !condition.revisions.includes(subject.modRevision);
    case 'version-is':
      return (subject === undefined ? 0 : subject.version) === condition.version;
    case 'exists':
      return subject !== undefined;
    case 'absent':
      return subject === undefined;
    default:
      return assertNever(condition);
  }
}
