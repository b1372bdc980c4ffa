/**
 * The indexes of the cluster stay during a restore, and refuse its writes like any others. This finds out
 * before anything is changed whether they would. It does not see a conflict with a key that stays.
 */
import {
  decodeIndexSpec,
  decodeIndexState,
  type FoundDefinition,
  TermReader,
} from '@kvstore/state-machine';
import { sharesPrefix } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { LiveKeys } from '../scratch/live-keys.ts';
import type { Restored } from './restore-definitions.ts';

/** Duplicates are searched among so many terms, which take some hundred MB. */
const TERMS_MAX = 2_000_000;
const NOTHING = new Uint8Array(0);

/** Throws `BackupError` REFUSED. It names no key: who may restore need not be allowed to read. */
export async function expectIndexable(
  restored: Restored,
  indexes: readonly FoundDefinition[],
): Promise<void> {
  for (const index of indexes) {
    const problem = await problemOf(restored, index);
    if (problem === undefined) continue;
    const { namespace, name } = index.id;
    const detail = `the index ${name} of the namespace ${namespace} would refuse a key of the backup: ${problem}`;
    const remedy = `Remove it with \`kvstore index remove ${name} -n ${namespace}\`, and restore again. Then add it again: its build names the key that does not fit.`;
    throw new BackupError('REFUSED', detail, remedy);
  }
}

async function problemOf(
  { scratch, at, range, nowMs }: Restored,
  { id: { namespace }, body, state }: FoundDefinition,
): Promise<string | undefined> {
  const { prefix: own, fields, isUnique } = decodeIndexSpec(body);
  const { prefix: other = NOTHING } = range;
  const overlaps =
    (range.namespace ?? namespace) === namespace &&
    sharesPrefix(own, other, Math.min(own.length, other.length));
  if (!overlaps || decodeIndexState(state).phase === 'failed') return undefined;
  const prefix = own.length > other.length ? own : other;
  const [reader, terms] = [new TermReader(fields), new Set<string>()];
  for await (const live of new LiveKeys(scratch, at, { namespace, prefix })) {
    const { value, bytes, expiresAt = Infinity } = live;
    if (expiresAt <= nowMs) continue;
    const stored =
      value instanceof Uint8Array
        ? { value }
        : { value: NOTHING, chunks: { upload: 0, count: 0, bytes } };
    const term = reader.termOf({ ...live, ...stored });
    if (typeof term === 'string') return term;
    if (term === undefined || !isUnique) continue;
    const text = Buffer.from(term).toString('latin1');
    if (terms.has(text)) return 'two keys have the same value';
    if (terms.size < TERMS_MAX) terms.add(text);
  }
  return undefined;
}
