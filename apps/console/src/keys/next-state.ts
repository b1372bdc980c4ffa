/**
 * The state that an action of the editor gives a key.
 *
 * Invariant: a question shows this state, and the write takes its options from the same one.
 */
import {
  type Duration,
  type Entry,
  foreignCharsetOf,
  kindOfType,
  type PutOptions,
} from '@kvstore/client';
import { decideKey } from '@kvstore/client/states';
import { formatBytes } from '../parts/format.ts';
import { secondsUntil, storeNowMs } from '../parts/store-time.ts';
import { type Changes, isUrlSafeKey, textOf } from './editable.ts';
import { jsonError } from './formats.ts';
import { type Lifetime, type ShownState, stateOf } from './key-state.ts';

/** What the user has asked for. */
export type Intent =
  | { readonly kind: 'save' | 'remove' }
  /** `text` is undefined if the file is not UTF-8. */
  | { readonly kind: 'upload'; readonly file: File; readonly text: string | undefined }
  | { readonly kind: 'restore'; readonly version: Entry };

/**
 * `opened` is the entry that the user opened, and `base` is the entry that a write would replace.
 * They differ after a conflict. Each is undefined if the key does not exist.
 */
export interface Edit {
  readonly opened: Entry | undefined;
  readonly base: Entry | undefined;
  readonly fields: Required<Changes>;
}

/** Returns undefined if the action removes the key. */
export function nextState(intent: Intent, edit: Edit): ShownState | undefined {
  const content = contentOf(intent, edit);
  const { ttl, expiresAt, lease } = lifetimeOf(intent, edit) ?? { ttl: 'still to be entered' };
  return content && { ...content, ttl, expiresAt, lease };
}

/** Whether the user must enter a time to live, because the one to keep has run out or was a lease. */
export function needsTtl(intent: Intent, edit: Edit): boolean {
  const untyped = { ...edit, fields: { ...edit.fields, ttl: '' } };
  return intent.kind !== 'remove' && lifetimeOf(intent, untyped) === undefined;
}

/** Returns the options of a write that replaces exactly `base`. Without one, the key must not exist. */
export function putOptions(next: ShownState, base: Entry | undefined): PutOptions {
  const { contentType, contentEncoding, tags = {}, ttl, expiresAt, lease } = next;
  const options = {
    ifRevision: base?.revision ?? 0,
    contentType,
    tags,
    ...(contentEncoding && { contentEncoding }),
  };
  if (ttl) return { ...options, ttl: /^\d+$/.test(ttl) ? Number(ttl) : (ttl as Duration) };
  if (lease) return { ...options, lease };
  if (expiresAt === undefined) return options;
  // `keep` works only on a route that has the key in its path.
  const isKept = expiresAt.getTime() === base?.expiresAt?.getTime() && isUrlSafeKey(base.key);
  return { ...options, ttl: isKept ? 'keep' : Math.max(1, Math.ceil(secondsUntil(expiresAt))) };
}

function contentOf(intent: Intent, { opened, base, fields }: Edit): ShownState | undefined {
  switch (intent.kind) {
    case 'remove':
      return undefined;
    case 'restore':
      return stateOf(intent.version);
    case 'upload': {
      const { file } = intent;
      const known = base ?? opened;
      const text = `(${formatBytes(file.size)}, of the file ${file.name})`;
      const fileType = file.type || 'application/octet-stream';
      const contentType = known && fitsType(intent, known) ? known.contentType : fileType;
      return { text, valueId: text, contentType, tags: known?.tags };
    }
    case 'save': {
      // A value that is not text is written back unchanged.
      const isEdited = fields.text !== (textOf(opened) ?? fields.text);
      const typed = { text: fields.text, valueId: `utf8 ${fields.text}` };
      const value = isEdited ? typed : (stateOf(opened) ?? typed);
      return { ...value, contentType: fields.contentType, tags: Object.fromEntries(fields.tags) };
    }
  }
}

/** Whether programs that read the key by its content type can read the file too. */
function fitsType({ file, text }: Intent & { kind: 'upload' }, entry: Entry): boolean {
  const { contentType, contentEncoding } = entry;
  const kind = kindOfType(contentType);
  if (kind === 'bytes') return true;
  if (kind === 'json') return text !== undefined && jsonError(text) === undefined;
  if (text === undefined) {
    // A downloaded image, for example, may have no extension that names its type.
    const wasBinary = entry.kind === 'bytes' || !entry.hasValue;
    return wasBinary && !contentEncoding && file.type === '';
  }
  if (foreignCharsetOf(contentType) !== undefined) return text.length === file.size;
  return entry.kind === 'text' || contentEncoding !== undefined;
}

/** Returns undefined if the user has to enter a time to live. */
function lifetimeOf(intent: Intent, { opened, base, fields }: Edit): Lifetime | undefined {
  const ttl = fields.ttl.trim();
  if (ttl !== '') return ttl === 'none' ? {} : { ttl };
  if (base?.lease) return base;
  if (intent.kind !== 'restore')
    return base ?? ((opened?.expiresAt ?? opened?.lease) ? undefined : {});
  const circumstances = { nowMs: storeNowMs(), isSameValue: false, prunes: false };
  const decision = decideKey(intent.version, base, circumstances);
  return decision.action === 'put' ? decision : undefined;
}
