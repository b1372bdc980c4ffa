/**
 * Selects several keys on one page of the list, to export or delete them together.
 *
 * Invariant: only keys that are in the list are selected. They are deleted in one transaction, and
 * only if each is still at the revision that is listed.
 */
import type { Entry, KvClient } from '@kvstore/client';
import { useRef, useState } from 'preact/hooks';
import { ConfirmButton, ActionOutcome } from '../parts/controls.tsx';
import { plural } from '../parts/format.ts';
import { useAction } from '../parts/hooks.ts';
import { saveFile } from '../parts/save-file.ts';
import { hasPermission } from '../permissions.ts';
import type { Session } from '../session.ts';

const NAMED_MAX = 5;

export type Selection = ReturnType<typeof useSelection>;

export function useSelection(entries: readonly Entry[]) {
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set());
  const lastClicked = useRef<string>(null);
  const selected = entries.filter(({ key }) => keys.has(key));
  const select = (chosen: readonly Entry[]): void => setKeys(new Set(chosen.map(({ key }) => key)));
  /**
   * Toggles a key. With `isRange` (shift-click), every key between the last clicked key and `entry`
   * gets the same new state.
   */
  const toggle = (entry: Entry, isRange: boolean): void => {
    const at = entries.indexOf(entry);
    const lastClickedAt = entries.findIndex(({ key }) => key === lastClicked.current);
    const rangeAnchor = isRange && lastClickedAt >= 0 ? lastClickedAt : at;
    const range = entries.slice(Math.min(at, rangeAnchor), Math.max(at, rangeAnchor) + 1);
    const selectedOutsideRange = selected.filter((each) => !range.includes(each));
    select(keys.has(entry.key) ? selectedOutsideRange : [...selectedOutsideRange, ...range]);
    lastClicked.current = entry.key;
  };
  return { selected, select, toggle };
}

interface SelectionActionsProps {
  readonly session: Session;
  readonly namespace: string;
  readonly selected: readonly Entry[];
  readonly onDeleted: () => void;
  readonly onConflict: () => void;
}

export function SelectionActions({
  session,
  namespace,
  selected,
  onDeleted,
  onConflict,
}: SelectionActionsProps) {
  const kv = session.kv.namespace(namespace);
  const action = useAction();
  const keys = selected.map(({ key }) => key);
  const amount = plural(keys.length, 'key');
  // Whether the user has the permission for every selected key.
  const isAllowed = (needed: string): boolean =>
    keys.length > 0 && keys.every((key) => hasPermission(session.access, needed, key));
  // Deleting also needs the read permission, because the transaction compares the keys' revisions.
  const mayDelete = isAllowed('kvstore:read') && isAllowed('kvstore:write');
  const remove = async (): Promise<string> => {
    const transaction = kv
      .atomic()
      .check(...selected.map(({ key, revision }) => ({ key, revision })));
    for (const key of keys) transaction.delete(key);
    const { ok } = await transaction.commit();
    if (!ok) {
      onConflict();
      throw new Error(
        'Nothing was deleted: a key has changed since it was listed. Check the list, and delete again.',
      );
    }
    onDeleted();
    return `Deleted ${amount}.`;
  };
  const names = keys.slice(0, NAMED_MAX).join(', ') + (keys.length > NAMED_MAX ? ', …' : '');
  return (
    <div class="selection">
      {keys.length > 0 && (
        <div class="row">
          <b>{keys.length} selected</b>
          {isAllowed('kvstore:read') && (
            <button onClick={() => action.run(() => exportKeys(kv, keys))}>Export</button>
          )}
          {mayDelete && (
            <ConfirmButton
              label="Delete selected"
              question={`Delete ${amount} (${names})?`}
              onConfirm={() => action.run(remove)}
            />
          )}
        </div>
      )}
      <ActionOutcome of={action} />
    </div>
  );
}

/**
 * Downloads the keys in the format of `kvstore export`, and like that command leaves out keys with
 * a lease. Returns a message for the user.
 */
async function exportKeys(kv: KvClient, keys: readonly string[]): Promise<string> {
  const entries = await kv.getMany(keys);
  const lines = entries.flatMap((entry) => (entry && !entry.lease ? lineOf(entry) : []));
  saveFile(`${kv.namespaceName}.jsonl`, new Blob(lines));
  const skipped = keys.length - lines.length;
  const note = skipped > 0 ? ` Left out ${plural(skipped, 'leased or deleted key')}.` : '';
  return `Exported ${plural(lines.length, 'key')}.${note}`;
}

function lineOf(entry: Entry): string {
  const { key, value = '', encoding, content_type, content_encoding, tags } = entry.toJSON();
  const { expiresAt } = entry;
  const line = {
    key,
    value,
    encoding: encoding === 'base64' ? encoding : undefined,
    content_type,
    content_encoding: content_encoding || undefined,
    tags,
    expires_at: expiresAt?.toISOString(),
  };
  return `${JSON.stringify(line)}\n`;
}
