/**
 * A restore, an import and a mirror give keys new revisions and times, so these no longer show in
 * which order the keys were written. Tags are kept, however. A put whose order matters can thus ask
 * for a stamp: a record of when the put was applied, stored as the key's only tag.
 *
 *   tag `stamp`: <log time>.<revision before the write>
 *
 * Invariant: in one store, a later command has a higher stamp.
 */
import type { Tag } from '../commands/write.ts';
import type { ValueRecord } from './stored-record.ts';

export const STAMPS_LEVEL = 16;

export interface Stamp {
  readonly logTime: number;
  readonly revision: number;
}

const NAME = 'stamp';
const TEXT = /^(\d{1,16})[.](\d{1,16})$/;

export function stampTags({ logTime, revision }: Stamp): readonly Tag[] {
  return [{ name: NAME, value: `${logTime}.${revision}` }];
}

/**
 * Returns the stamp in the record's tag. For a record without the tag, the stamp consists of its
 * update time and of `modRevision - 1`, the revision before the write.
 */
export function stampOf(record: Pick<ValueRecord, 'tags' | 'updatedAt' | 'modRevision'>): Stamp {
  const text = record.tags.find(({ name }) => name === NAME)?.value ?? '';
  const match = TEXT.exec(text);
  if (match === null) return { logTime: record.updatedAt, revision: record.modRevision - 1 };
  const [, logTime, revision] = match;
  return { logTime: Number(logTime), revision: Number(revision) };
}

export function compareStamps(a: Stamp, b: Stamp): number {
  return a.logTime - b.logTime || a.revision - b.revision;
}
