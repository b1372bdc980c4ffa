/** The actions of a folder: create or open a key, upload files, and delete the folder. */
import { KvError } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { Field, FileButton, FormDialog, ActionOutcome } from '../parts/controls.tsx';
import { plural } from '../parts/format.ts';
import { useAction } from '../parts/hooks.ts';
import { hasPermission, mayCreate } from '../permissions.ts';
import type { Session } from '../session.ts';
import { type Address, folderOf, linkTo } from './address.ts';

interface FolderProps {
  readonly session: Session;
  readonly address: Address;
  readonly onChanged: () => void;
}

export function FolderActions({ session, address, onChanged }: FolderProps) {
  const { prefix, separator } = address;
  const kv = session.kv.namespace(address.namespace);
  const action = useAction();
  const [isNaming, setNaming] = useState(false);
  /** The number of keys to delete, set while the confirmation dialog is open. */
  const [deleteCount, setDeleteCount] = useState<number>();
  const mayAddKeys = mayCreate(session.access);
  // The page lists a whole folder, such as `app/`, or a part of one, such as `app/user-`. In both
  // cases `listedFolder` is `app/`.
  const listedFolder = folderOf(prefix, separator);
  const listsWholeFolder = prefix !== '' && prefix === listedFolder;
  const newKeyPrefix = mayCreate(session.access, listedFolder) ? listedFolder : prefix;
  const runAndRefresh = (work: () => Promise<string>): void =>
    action.run(() => work().finally(onChanged));
  const upload = async (files: readonly File[]): Promise<string> => {
    for (const [uploadedCount, file] of files.entries()) {
      // `ifRevision: 0` writes only if the key does not exist.
      await kv
        .putStream(newKeyPrefix + file.name, file, { ifRevision: 0 })
        .catch((error: Error) => {
          const why = KvError.is(error, 'CONDITION_FAILED')
            ? 'the key exists. To overwrite it, open it and choose "Replace with file".'
            : error.message;
          throw new Error(
            `Uploaded ${uploadedCount} of ${files.length}. Stopped at ${file.name}: ${why}`,
          );
        });
    }
    return `Uploaded ${plural(files.length, 'file')}.`;
  };
  // A large folder takes several revisions, and only their message shows that they belong together.
  const remove = (message: string): void => {
    setDeleteCount(undefined);
    runAndRefresh(async () => {
      const count = await kv.deleteRange(prefix, { message, timeout: '60s' });
      return `Deleted ${plural(count, 'key')}.`;
    });
  };
  const open = (key: string): void => {
    // Keep the current listing if it shows the key. Otherwise go to the key's folder.
    const isListed = key.startsWith(prefix) && folderOf(key, separator) === listedFolder;
    location.hash = linkTo({
      ...address,
      key,
      prefix: isListed ? prefix : folderOf(key, separator),
    });
    setNaming(false);
  };
  const title = mayAddKeys ? 'New key' : 'Open key';
  return (
    <>
      <div class="row">
        <button class="primary" onClick={() => setNaming(true)}>
          {title}
        </button>
        {mayAddKeys && (
          <FileButton label="Upload" multiple onFiles={(it) => runAndRefresh(() => upload(it))} />
        )}
        {hasPermission(session.access, 'kvstore:write') && listsWholeFolder && (
          <button
            class="destructive apart"
            onClick={() =>
              action.run(async () => setDeleteCount(await kv.count(prefix, { timeout: '60s' })))
            }
          >
            Delete folder
          </button>
        )}
      </div>
      <ActionOutcome of={action} />
      {isNaming && (
        <FormDialog
          title={title}
          submitLabel="Continue"
          onSubmit={({ key = '' }) => open(key)}
          onClose={() => setNaming(false)}
        >
          <Field label="Name" name="key" defaultValue={newKeyPrefix} required />
          {mayAddKeys && <p class="faint">If the key exists, it is opened.</p>}
        </FormDialog>
      )}
      {deleteCount !== undefined && (
        <FormDialog
          title={`Delete everything in ${prefix}? It has ${plural(deleteCount, 'key')}.`}
          submitLabel="Yes, delete"
          isDangerous
          onSubmit={({ message = '' }) => remove(message)}
          onClose={() => setDeleteCount(undefined)}
        >
          <Field label="Message" name="message" defaultValue={`Delete the folder ${prefix}`} />
        </FormDialog>
      )}
    </>
  );
}
