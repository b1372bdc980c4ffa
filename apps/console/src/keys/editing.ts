/**
 * The state of the key that is open in the editor, and the writes that change it.
 *
 * Invariant: every write and delete is conditional on the key still being what the user has seen.
 * If the key has changed meanwhile (a conflict), the unsaved edits (the draft) are kept, and the
 * user is shown what the refused action would replace. Only `overwrite` writes during a conflict.
 */
import { type Entry, KvError } from '@kvstore/client';
import { useMemo, useState } from 'preact/hooks';
import { useAction } from '../parts/hooks.ts';
import { hasPermission, mayCreate } from '../permissions.ts';
import type { Session } from '../session.ts';
import { useDrafts } from './drafts.ts';
import { blobOf, type Changes, checkTags, editableOf, toStoredBytes } from './editable.ts';
import { proposedType } from './formats.ts';
import type { ShownState } from './key-state.ts';
import { type Intent, needsTtl, nextState, putOptions } from './next-state.ts';
import type { KeyLocation } from './versions.ts';

export interface KeyProps {
  readonly session: Session;
  readonly place: KeyLocation;
  readonly onChanged: () => void;
}

/** `entry` is undefined if there is no such key. */
export interface KeyReadResult {
  readonly entry: Entry | undefined;
}

/** The key as it was read again after a refusal, and the action that Overwrite repeats. */
export interface Conflict extends KeyReadResult {
  readonly intent: Intent;
}

/**
 * Reads the key. For a user who may write but not read, reports the key as missing, so that the
 * user can still create it.
 */
export async function readKey(
  { kv, access }: Session,
  { namespace, key }: KeyLocation,
): Promise<KeyReadResult> {
  if (!hasPermission(access, 'kvstore:read', key) && mayCreate(access, key))
    return { entry: undefined };
  return { entry: await kv.namespace(namespace).get(key, { omitLarge: true }) };
}

export function useEditing({ session, place, onChanged }: KeyProps, initial: KeyReadResult) {
  const kv = session.kv.namespace(place.namespace);
  const drafts = useDrafts(session);
  const draft = drafts.get(place);
  // `entry` is the version that the user opened. `round` counts its reloads, so that dependent
  // views can reload too.
  const [{ entry, round }, setOpened] = useState({ ...initial, round: 0 });
  const [conflict, setConflict] = useState<Conflict>();
  // Why the key could not be read after a write. Until it has been, `entry` is outdated.
  const [readError, setReadError] = useState<unknown>();
  const action = useAction();
  const editable = useMemo(() => editableOf(entry), [entry]);
  // The version that a write would replace: the opened one, or after a conflict the newer one.
  const base = conflict === undefined ? entry : conflict.entry;
  const openedText = editable.kind === 'text' ? editable.text : '';
  // If the key was deleted meanwhile, the opened version still supplies content type and tags.
  const latestKnown = base ?? entry;
  // The form's values without any edits. An empty `ttl` keeps the key's expiry.
  const unchanged: Required<Changes> = {
    text: openedText,
    contentType: latestKnown?.contentType ?? proposedType(place.key, draft?.changes.text ?? ''),
    ttl: '',
    tags: Object.entries(latestKnown?.tags ?? {}),
    message: '',
  };
  const fields = { ...unchanged, ...draft?.changes };
  const current = { opened: entry, base, fields };

  // Merges changes into the draft. The draft keeps only the fields that differ from `unchanged`,
  // and is dropped if none do.
  const edit = (newChanges: Changes): void => {
    const merged = { ...drafts.get(place)?.changes, ...newChanges };
    const differing = Object.entries(merged).filter(
      ([name, value]) => JSON.stringify(value) !== JSON.stringify(unchanged[name as keyof Changes]),
    );
    const changes = Object.fromEntries(differing);
    drafts.set(place, differing.length > 0 ? { ...place, openedEntry: entry, changes } : undefined);
  };
  // During a slow save, the user may have left, come back and continued typing. That draft stays.
  const dropDraft = (): void => {
    if (drafts.get(place) === draft) drafts.set(place, undefined);
  };
  const show = (reloaded: KeyReadResult): void => {
    dropDraft();
    setOpened({ ...reloaded, round: round + 1 });
    setConflict(undefined);
    setReadError(undefined);
  };
  const valueOf = async (intent: Intent): Promise<Blob> => {
    if (intent.kind === 'upload') return intent.file;
    if (intent.kind === 'restore') return blobOf(intent.version);
    checkTags(fields.tags);
    if (editable.kind === 'text') return new Blob([toStoredBytes(fields.text, editable)]);
    // A new key is always editable, so `entry` exists.
    return blobOf(entry as Entry);
  };
  const write = async (intent: Intent, next: ShownState): Promise<string> => {
    if (fields.ttl.trim() === '' && needsTtl(intent, current))
      throw new Error('The time to live of this key cannot be kept. Enter one, or "none".');
    const options = { ...putOptions(next, base), message: fields.message };
    const { version, revision } = await kv.putStream(place.key, await valueOf(intent), options);
    return `Saved as version ${version}, at revision ${revision}.`;
  };
  const remove = async (): Promise<string> => {
    await kv.delete(place.key, { ifRevision: base?.revision ?? 0, message: fields.message });
    return 'Deleted.';
  };
  // Writes, and reloads the key. If the write's condition fails, records the conflict instead.
  const runWrite = (intent: Intent): void =>
    action.run(async () => {
      try {
        const next = nextState(intent, current);
        const notice = await (next ? write(intent, next) : remove());
        await readKey(session, place).then(show, setReadError);
        dropDraft();
        return notice;
      } catch (error) {
        if (!KvError.is(error, 'CONDITION_FAILED')) throw error;
        return setConflict({ ...(await readKey(session, place)), intent });
      } finally {
        onChanged();
      }
    });
  return {
    current,
    readError,
    entry,
    base,
    conflict,
    editable,
    fields,
    round,
    action,
    edit,
    isChanged: draft !== undefined,
    // Every write uses the message and the time to live, so none of them loses those.
    hasEdits: Object.keys(draft?.changes ?? {}).some(
      (name) => name !== 'message' && name !== 'ttl',
    ),
    reload: () => action.run(() => readKey(session, place).then(show)),
    request: (intent: Intent) =>
      conflict ? setConflict({ ...conflict, intent }) : runWrite(intent),
    overwrite: () => conflict && runWrite(conflict.intent),
  };
}
