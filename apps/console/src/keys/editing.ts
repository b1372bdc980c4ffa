/**
 * The state of the key that is open in the editor, and the writes that change it.
 *
 * Invariant: every write and delete is conditional on the key still being what the user has seen.
 * If the key has changed meanwhile (a conflict), the unsaved edits (the draft) are kept, and the
 * user is shown what the refused action would replace. Only `overwrite` writes during a conflict.
 */
import { type Entry, KvError, type PutOptions } from '@kvstore/client';
import { useMemo, useState } from 'preact/hooks';
import { useAction } from '../parts/hooks.ts';
import { hasPermission, mayCreate } from '../permissions.ts';
import type { Session } from '../session.ts';
import { useDrafts } from './drafts.ts';
import {
  blobOf,
  toStoredBytes,
  type Changes,
  editableOf,
  needsTtl,
  replaceOptions,
  tagsOf,
} from './editable.ts';
import { proposedType } from './formats.ts';
import { fetchVersion, type KeyLocation } from './versions.ts';

export interface KeyProps {
  readonly session: Session;
  readonly place: KeyLocation;
  readonly onChanged: () => void;
}

/** `entry` is undefined if there is no such key. */
export interface KeyReadResult {
  readonly entry: Entry | undefined;
}

/** What the user has asked for. */
export type Intent =
  | { readonly kind: 'save' | 'remove' }
  | { readonly kind: 'upload'; readonly file: File }
  | { readonly kind: 'restore'; readonly version: Entry };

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
  const refresh = async (): Promise<void> => {
    const reloaded = await readKey(session, place);
    // Drop the draft only if it is unchanged: during a slow save, the user may have left, come back
    // and continued typing.
    if (drafts.get(place) === draft) drafts.set(place, undefined);
    setOpened({ ...reloaded, round: round + 1 });
    setConflict(undefined);
  };
  const write = async (value: Blob, options: PutOptions): Promise<string> => {
    const versions = { opened: entry, base };
    const ttl = fields.ttl.trim();
    if (ttl === '' && needsTtl(versions)) {
      throw new Error('The time to live of this key cannot be kept. Enter one, or "none".');
    }
    // `replaceOptions` makes the write conditional on `base`.
    const putOptions = { ...replaceOptions(versions, ttl), ...options, message: fields.message };
    const { version, revision } = await kv.putStream(place.key, value, putOptions);
    return `Saved as version ${version}, at revision ${revision}.`;
  };
  // Saves the form. A value that cannot be edited as text is written back unchanged. `entry` exists
  // in that case, because a new key is always editable.
  const save = async (): Promise<string> => {
    const value =
      editable.kind === 'text'
        ? new Blob([toStoredBytes(fields.text, editable)])
        : await blobOf(entry as Entry);
    const { contentType } = fields;
    return write(value, { ...encodingOf(entry), contentType, tags: tagsOf(fields.tags) });
  };
  const restore = async (revision: number): Promise<string> => {
    const old = await fetchVersion(kv, place.key, revision);
    if (old === undefined) throw new Error(`The key did not exist at revision ${revision}.`);
    const { contentType, tags } = old;
    return write(await blobOf(old), { ...encodingOf(old), contentType, tags });
  };
  const remove = async (): Promise<string> => {
    await kv.delete(place.key, { ifRevision: base?.revision ?? 0, message: fields.message });
    return 'Deleted.';
  };
  // Resolves with a notice for the user.
  const carryOut = (intent: Intent): Promise<string> => {
    if (intent.kind === 'upload') return write(intent.file, {});
    if (intent.kind === 'restore') return restore(intent.version.revision);
    return intent.kind === 'save' ? save() : remove();
  };
  // Writes, and reloads the key. If the write's condition fails, records the conflict instead.
  const runWrite = (intent: Intent): void =>
    action.run(async () => {
      try {
        const notice = await carryOut(intent);
        await refresh();
        return notice;
      } catch (error) {
        if (!KvError.is(error, 'CONDITION_FAILED')) throw error;
        return setConflict({ ...(await readKey(session, place)), intent });
      } finally {
        onChanged();
      }
    });
  return {
    entry,
    base,
    conflict,
    editable,
    fields,
    round,
    action,
    edit,
    isChanged: draft !== undefined,
    // Every action uses the message, so none of them loses it.
    hasEdits: Object.keys(draft?.changes ?? {}).some((name) => name !== 'message'),
    reload: () => action.run(refresh),
    request: (intent: Intent) =>
      conflict ? setConflict({ ...conflict, intent }) : runWrite(intent),
    overwrite: () => conflict && runWrite(conflict.intent),
  };
}

function encodingOf(entry: Entry | undefined): PutOptions {
  return entry?.contentEncoding ? { contentEncoding: entry.contentEncoding } : {};
}
