/** The controls that choose a folder, shared by the key browser and the view of usage. */
import type { ReplyOf } from '@kvstore/client';
import { Field, Form, Select } from '../parts/controls.tsx';
import { type Address, foldersOf } from './address.ts';

interface FolderFormProps {
  readonly address: Address;
  readonly namespaces: ReplyOf<'Namespaces'> | undefined;
  readonly submitLabel: string;
  readonly onFolder: (folder: Address) => void;
}

export function FolderForm({ address, namespaces, submitLabel, onFolder }: FolderFormProps) {
  return (
    <Form
      onSubmit={({ namespace, prefix = '', separator = '' }) =>
        onFolder({ namespace: namespace || 'default', prefix, separator })
      }
    >
      <Field
        label="Namespace"
        name="namespace"
        defaultValue={address.namespace}
        choices={namespaces?.namespaces?.map(({ name = '' }) => name) ?? []}
      />
      <Field label="Prefix" name="prefix" defaultValue={address.prefix} />
      <Select
        label="Separator"
        name="separator"
        chosen={address.separator}
        choices={[...new Set(['/', ':', '.', '', address.separator])].map((it) => [
          it,
          it || 'none',
        ])}
      />
      <button>{submitLabel}</button>
    </Form>
  );
}

/** Each link shows what its folder adds to the parent's prefix, and the root shows the namespace. */
export function Breadcrumbs({
  address,
  linkOf,
}: {
  address: Address;
  linkOf: (folder: Address) => string;
}) {
  const folders = ['', ...foldersOf(address)];
  return (
    <p class="key" role="navigation" aria-label="Folders">
      {folders.map((prefix, at) => (
        <a href={linkOf({ ...address, prefix, key: undefined })}>
          {prefix.slice(folders[at - 1]?.length) || address.namespace}
        </a>
      ))}
    </p>
  );
}
