/**
 * The choices that several actions make. Each folder has these keys:
 *
 *   doc/     a few documents that all callers compete for
 *   file/    the same outside of any index, so they can be large; only in the shared folder
 *   count/   integers
 *   old/     written before the store was aged, and rarely afterwards
 *   bulk/    a subfolder for the large batches of each caller
 *   lock/    locks
 *   dense/   the keys of the dense phase: see `focus.ts`
 */
import type { RequestOf } from '@kvstore/client';
import { Limits } from '@kvstore/contract';
import type { Caller } from '../callers/caller.ts';
import type { Answer, Expiry } from '../history.ts';
import { SHARED_FOLDER } from '../people.ts';
import { indexOf } from '../values.ts';
import { drawRun, keysOf, prefixOf } from './focus.ts';

export const DOCUMENTS = 6;
export const FILES = 3;
export const COUNTERS = 3;
export const OLD_KEYS = 120;

/** Numbers of keys at which a request is split or paged. */
const COUNT_THRESHOLDS = [100, 256, Limits.transactionOperationsMax, Limits.batchItemsMax];

export function numberedKeys(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`);
}

export function drawKey(caller: Caller, folder = caller.drawFolder()): string {
  const { dice, focus } = caller;
  if (focus !== undefined) return dice.pick(keysOf({ ...focus, folder }));
  if (folder === SHARED_FOLDER && dice.oneIn(3)) return drawFile(caller);
  return dice.oneIn(5)
    ? `${folder}old/${dice.below(OLD_KEYS)}`
    : `${folder}doc/${dice.below(DOCUMENTS)}`;
}

export function drawFile({ dice }: Caller): string {
  return `${SHARED_FOLDER}file/${dice.below(FILES)}`;
}

export function drawCounter(caller: Caller, folder = caller.drawFolder()): string {
  return `${folder}count/${caller.dice.below(COUNTERS)}`;
}

/** Distinct keys: a few contended ones, or many of the caller's own in one folder. */
export function drawKeys(caller: Caller, max: number, isBulk = caller.dice.oneIn(12)): string[] {
  const { dice, scene, focus } = caller;
  const folder = caller.drawFolder();
  if (focus !== undefined || !isBulk) {
    const keys = focus
      ? drawRun(dice, focus)
      : dice.shuffled(numberedKeys(`${folder}doc/`, DOCUMENTS)).slice(dice.below(DOCUMENTS));
    const other = drawKey(caller, caller.drawFolderBeside(folder));
    return [...new Set(keys.toSpliced(dice.below(keys.length + 1), 0, other))].slice(0, max);
  }
  const count = dice.pick(COUNT_THRESHOLDS) + dice.pick([-1, 0, 1]);
  return numberedKeys(bulkPrefix(caller, folder), Math.min(count, max, scene.keysMax));
}

export function bulkPrefix(caller: Caller, folder: string): string {
  return `${folder}bulk/${caller.name}/`;
}

export function drawPrefix(caller: Caller): string {
  if (caller.focus !== undefined) return prefixOf(caller.focus);
  return caller.drawFolder() + caller.dice.pick(['doc/', 'doc/', 'old/', '']);
}

/** Keys end in numbers, so a digit divides them into folders too. */
export function drawDelimiter({ dice, focus }: Caller): string {
  return dice.pick(focus ? ['1', '2'] : ['/', '1']);
}

/** A prefix that an index of colors covers. */
export function drawIndexedPrefix(caller: Caller): string {
  const prefix = drawPrefix(caller);
  return indexOf(prefix) ? prefix : `${SHARED_FOLDER}doc/`;
}

export function drawExpiry({ dice }: Caller): Expiry {
  return dice.pick<Expiry>([{}, {}, 'keep', { ttlSeconds: 1 }, { ttlSeconds: 600 }]);
}

export function expiryFields(
  expiry: Expiry,
): Pick<RequestOf<'Put'>, 'keep_ttl' | 'ttl_seconds' | 'lease'> {
  if (expiry === 'keep') return { keep_ttl: true };
  const { ttlSeconds, lease } = expiry;
  return { ...(ttlSeconds && { ttl_seconds: ttlSeconds }), ...(lease && { lease }) };
}

export interface ReadLevel {
  readonly fields: Pick<RequestOf<'Get'>, 'consistency' | 'min_revision' | 'revision' | 'time'>;
  /** The guarantee for an answer that names this revision. */
  readonly at: (
    revision: number | undefined,
  ) => Pick<Answer, 'revision' | 'weakFrom' | 'ignoresExpiry'>;
}

export const LINEARIZABLE: ReadLevel = { fields: {}, at: (revision) => ({ revision }) };

/** For an operation that cannot read a given revision. */
export function drawPresentLevel(caller: Caller): ReadLevel {
  const level = drawReadLevel(caller);
  return (level.fields.revision ?? level.fields.time) === undefined ? level : LINEARIZABLE;
}

export function drawReadLevel(caller: Caller): ReadLevel {
  const { dice, scene, revision: known, knownTime } = caller;
  const { base, history } = scene;
  const ofPast = (revision: number): ReadLevel => ({
    fields: { revision },
    at: () => ({ revision, weakFrom: revision, ignoresExpiry: true }),
  });
  // A storage that has been killed replays its log, and meanwhile has a state from before the run.
  const oldestStored = () => (history.faults.from < Infinity ? 0 : base);
  return dice.pick<ReadLevel>([
    LINEARIZABLE,
    LINEARIZABLE,
    { ...LINEARIZABLE, fields: { consistency: 'lease' } },
    {
      fields: { consistency: 'eventual' },
      at: (revision) => ({ revision, weakFrom: oldestStored() }),
    },
    {
      fields: { consistency: 'session', min_revision: known },
      at: (revision) => ({ revision, weakFrom: known }),
    },
    ofPast(base + dice.below(known - base + 1)),
    ofPast(caller.drawRecentRevision()),
    knownTime ? { ...ofPast(knownTime.revision), fields: { time: knownTime.time } } : LINEARIZABLE,
  ]);
}
