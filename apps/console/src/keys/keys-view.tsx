/**
 * The key browser: a folder listing, and an editor for the open key. The URL holds both the folder
 * and the key.
 */
import { useState } from 'preact/hooks';
import { Field, Form, Select } from '../parts/controls.tsx';
import { useLoaded } from '../parts/hooks.ts';
import { defaultKeyRange, listablePrefixes, hasPermission } from '../permissions.ts';
import type { Session } from '../session.ts';
import { type Address, addressOf, foldersOf, linkTo } from './address.ts';
import { FolderActions } from './folder-actions.tsx';
import { KeyEditor } from './key-editor.tsx';
import { KeyList } from './key-list.tsx';

export function KeysView({ session, query }: { session: Session; query: string }) {
  const { kv, access } = session;
  const listable = listablePrefixes(access);
  const address = addressToShow(query, access, listable);
  const { namespace, prefix, separator, order, key } = address;
  const [changeCount, setChangeCount] = useState(0);
  const onChanged = (): void => setChangeCount((it) => it + 1);
  const namespaces = useLoaded(() => kv.call('Namespaces', {}), [kv]);
  const folderLink = linkTo({ namespace, prefix, separator, order });
  const openFolder = (fields: Readonly<Record<string, string>>): void => {
    const link = linkTo({ ...fields, namespace: fields['namespace'] || 'default', order });
    // The URL may stay the same, so reload the listing explicitly.
    if (link === folderLink) onChanged();
    location.hash = link;
  };
  return (
    <div class={key === undefined ? 'browser' : 'browser open'}>
      <Path address={address} />
      <section aria-label="Keys" key={folderLink}>
        <Form onSubmit={openFolder}>
          <Field
            label="Namespace"
            name="namespace"
            defaultValue={namespace}
            choices={namespaces.value?.namespaces?.map(({ name = '' }) => name) ?? []}
          />
          <Field label="Prefix" name="prefix" defaultValue={prefix} />
          <Select
            label="Separator"
            name="separator"
            chosen={separator}
            choices={[...new Set(['/', ':', '.', '', separator])].map((it) => [it, it || 'none'])}
          />
          <button>List</button>
        </Form>
        <FolderActions session={session} address={address} onChanged={onChanged} />
        {hasPermission(access, 'kvstore:list') && (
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
          key={linkTo({ namespace, key })}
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

/**
 * Breadcrumbs. Each link shows what its folder adds to the parent's prefix, and the root shows the
 * namespace.
 */
function Path({ address }: { address: Address }) {
  const folders = ['', ...foldersOf(address)];
  return (
    <p class="path key" role="navigation" aria-label="Folders">
      {folders.map((prefix, at) => (
        <a href={linkTo({ ...address, prefix, key: undefined })}>
          {prefix.slice(folders[at - 1]?.length) || address.namespace}
        </a>
      ))}
    </p>
  );
}
