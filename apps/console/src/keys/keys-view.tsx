/**
 * The key browser: a folder listing, and an editor for the open key. The URL holds both the folder
 * and the key.
 */
import { useState } from 'preact/hooks';
import { useLoaded } from '../parts/hooks.ts';
import { defaultKeyRange, listablePrefixes, hasPermission } from '../permissions.ts';
import type { Session, ViewProps } from '../session.ts';
import { type Address, addressOf, folderOf, linkTo } from './address.ts';
import { FolderActions } from './folder-actions.tsx';
import { Breadcrumbs, FolderForm } from './folder-choice.tsx';
import { FolderPast } from './folder-past.tsx';
import { KeyEditor } from './key-editor.tsx';
import { KeyList } from './key-list.tsx';

export function KeysView({ session, query }: ViewProps) {
  const { kv, access } = session;
  const listable = listablePrefixes(access);
  const address = addressToShow(query, access, listable);
  const { namespace, prefix, separator, order, show, key } = address;
  const [changeCount, setChangeCount] = useState(0);
  const onChanged = (): void => setChangeCount((it) => it + 1);
  // Counts the folder's actions that may have changed the open key. Each opens the editor again.
  const [editorRound, setEditorRound] = useState(0);
  const onFolderChanged = (): void => {
    onChanged();
    if (key?.startsWith(folderOf(prefix, separator))) setEditorRound((it) => it + 1);
  };
  const mayReadPast = ['kvstore:list', 'kvstore:read'].every((needed) =>
    hasPermission(access, needed, prefix),
  );
  const isPastShown = mayReadPast && show !== undefined;
  const namespaces = useLoaded(() => kv.call('Namespaces', {}), [kv]);
  const folderLink = linkTo({ namespace, prefix, separator, order, show });
  const openFolder = (folder: Address): void => {
    const link = linkTo({ ...folder, order, show });
    // The URL may stay the same, so reload the listing explicitly.
    if (link === folderLink) onChanged();
    location.hash = link;
  };
  return (
    <div class={key === undefined ? 'browser' : 'browser open'}>
      <div class="path">
        <Breadcrumbs address={address} linkOf={linkTo} />
        {mayReadPast && <FolderTabs address={address} />}
      </div>
      <section aria-label="Keys" key={linkTo({ namespace, prefix, separator, order })}>
        <FolderForm
          address={address}
          namespaces={namespaces.value}
          submitLabel="List"
          onFolder={openFolder}
        />
        {isPastShown ? (
          <FolderPast
            session={session}
            address={address}
            writeCount={changeCount}
            onChanged={onFolderChanged}
          />
        ) : (
          <FolderActions session={session} address={address} onChanged={onFolderChanged} />
        )}
        {!isPastShown && hasPermission(access, 'kvstore:list') && (
          <KeyList
            session={session}
            address={address}
            allowedPrefixes={prefixesBelow(prefix, listable)}
            writeCount={changeCount}
            namespaces={namespaces}
            isHome={query === ''}
          />
        )}
      </section>
      {key !== undefined && (
        <KeyEditor
          key={`${editorRound} ${linkTo({ namespace, key })}`}
          session={session}
          place={{ namespace, key }}
          onChanged={onChanged}
        />
      )}
    </div>
  );
}

/**
 * Reads the address from the URL's query, and adapts it to a user who may list only the prefixes
 * `listable`. Take a user who may list `a/` and `b/`. The root shows these two as subfolders. But
 * while the key `a/x` is open, `a/` is listed instead of the root.
 */
function addressToShow(query: string, access: Session['access'], listable: readonly string[]) {
  // By default, open the only listable prefix, or the root if there are several.
  const defaultRange = { ...defaultKeyRange(access), ...(listable.length > 1 && { prefix: '' }) };
  const requested = addressOf(query, defaultRange);
  const subfolders = prefixesBelow(requested.prefix, listable);
  const openKeyPrefix = subfolders.find((it) => requested.key?.startsWith(it));
  return { ...requested, prefix: openKeyPrefix ?? requested.prefix };
}

function prefixesBelow(parent: string, prefixes: readonly string[]): string[] {
  return prefixes.filter((it) => it !== parent && it.startsWith(parent));
}

const TABS = [
  [undefined, 'Current keys'],
  ['deleted', 'Deleted keys'],
  ['history', 'Folder history'],
] as const;

function FolderTabs({ address }: { address: Address }) {
  return (
    <nav aria-label="Views of the folder">
      {TABS.map(([show, title]) => (
        <a
          href={linkTo({ ...address, show, revision: undefined, key: undefined })}
          aria-current={show === address.show ? 'page' : undefined}
        >
          {title}
        </a>
      ))}
    </nav>
  );
}
