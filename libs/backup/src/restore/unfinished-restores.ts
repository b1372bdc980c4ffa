/**
 * The mark of a restore that has begun to change keys, and has not finished. It is a definition in
 * the cluster, so the archived log and every backup of a half-restored store have it too.
 *
 * Invariant: the mark is set before the first key changes. It stays until a restore of that range, or
 * of a wider one, has finished, or until an operator accepts the keys as they are.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import type { RestoreRequest } from '@kvstore/contract';
import type { DefinitionId, FoundDefinition } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { RestoreTarget } from './restore-target.ts';

/** Every release stores definitions of any kind, and the prefix keeps them from mirrors. */
export const UNFINISHED_RESTORE_KIND = 'region-restore';

const point = z.object({ history: z.string(), revision: z.number() });
const markSchema = z.object({
  since: z.string(),
  namespace: z.string().optional(),
  prefix: z.string().optional(),
  /** The result of `choiceOf`. */
  choice: z.string(),
  /** The state that is being restored, and the cluster's state before the first change. */
  source: point,
  undo: point,
});

export type UnfinishedRestore = z.infer<typeof markSchema>;
type Range = Pick<RestoreRequest, 'namespace' | 'prefix'>;
type Choice = Pick<RestoreRequest, 'time' | 'revision' | 'backup' | 'from'>;

export async function unfinishedRestores(
  store: Pick<RestoreTarget, 'definitions'>,
): Promise<readonly UnfinishedRestore[]> {
  return decodeMarks(await store.definitions(UNFINISHED_RESTORE_KIND));
}

export function decodeMarks(found: readonly FoundDefinition[]): readonly UnfinishedRestore[] {
  return found.flatMap(({ body }) => markSchema.safeParse(JSON.parse(decodeUtf8(body))).data ?? []);
}

export function markUnfinished(cluster: RestoreTarget, mark: UnfinishedRestore): Promise<void> {
  return cluster.setDefinition(idOf(mark), encodeUtf8(JSON.stringify(mark)));
}

/** Removes the marks that lie within `range`. */
export async function clearMarks(cluster: RestoreTarget, range: Range): Promise<void> {
  for (const mark of await unfinishedRestores(cluster))
    if (covers(range, mark)) await cluster.setDefinition(idOf(mark), undefined);
}

/** What a request says about its source. It shows whether a restore repeats an earlier one. */
export function choiceOf({ time, revision, backup, from }: Choice): string {
  return JSON.stringify([time, revision, backup, from]);
}

export function hasSameRange(one: Range, other: Range): boolean {
  return covers(one, other) && covers(other, one);
}

/**
 * Checks the state that a restore has rebuilt. Throws `BackupError` if that is half restored within
 * the requested range. A request that names its point gets a warning instead.
 */
export async function halfRestoredWarnings(
  rebuilt: Pick<RestoreTarget, 'definitions'>,
  revision: number,
  request: Range & Choice,
): Promise<readonly string[]> {
  const mark = (await unfinishedRestores(rebuilt)).find(
    (each) => each.undo.revision !== revision && (covers(each, request) || covers(request, each)),
  );
  if (mark === undefined) return [];
  const cause = `a restore of ${describeRange(mark)} had begun at ${mark.since}, and was not finished`;
  if ((request.time ?? request.revision ?? request.backup) !== undefined)
    return [`This state is half restored: ${cause}.`];
  const before = wasEmpty(mark) ? '' : `, the state before it with \`${optionsOf(mark.undo)}\``;
  throw new BackupError(
    'HALF_RESTORED',
    `the latest state is half restored: ${cause}`,
    `Choose the state that it was restoring with \`${optionsOf(mark.source)}\`${before}, or the mixed state with \`--revision ${revision}\`.`,
  );
}

/** Says what is left half restored, and the ways out. */
export function describeUnfinished(mark: UnfinishedRestore): string {
  const undo = wasEmpty(mark) ? '' : ` To undo it, give \`${optionsOf(mark.undo)}\` instead.`;
  const finish = `kvstore backup restore ${rangeOptions(mark)} --replace ${optionsOf(mark.source)}`;
  const prefixNote = mark.prefix === undefined ? '' : ', with the prefix of that restore';
  return `A restore of ${describeRange(mark)} began at ${mark.since}, and was not finished. \`${finish}\` finishes it${prefixNote}.${undo} \`kvstore backup cancel --accept\` keeps the keys as they are.`;
}

export function optionsOf({ history, revision }: UnfinishedRestore['undo']): string {
  return `--from ${history} --revision ${revision}`;
}

function wasEmpty({ undo }: UnfinishedRestore): boolean {
  return undo.revision === 0;
}

/** It names no prefix, because those who may list backups need not have rights to keys. */
function describeRange({ namespace, prefix }: Range): string {
  if (namespace === undefined) return 'everything';
  return `${prefix === undefined ? '' : 'a prefix of '}the namespace ${namespace}`;
}

function rangeOptions({ namespace, prefix }: Range): string {
  if (namespace === undefined) return '--all';
  return `--namespace ${namespace}${prefix === undefined ? '' : ' --prefix PREFIX'}`;
}

function covers(outer: Range, inner: Range): boolean {
  if (outer.namespace === undefined) return true;
  return outer.namespace === inner.namespace && (inner.prefix ?? '').startsWith(outer.prefix ?? '');
}

function idOf({ namespace, prefix }: Range): DefinitionId {
  const name = hash('sha256', JSON.stringify([namespace, prefix]));
  return { kind: UNFINISHED_RESTORE_KIND, namespace: '', name };
}
