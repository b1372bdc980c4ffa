/** The state of the key browser, stored in the URL fragment: `#keys?key=config/app.json`. */

export interface Address {
  readonly namespace: string;
  /** The prefix of the listed keys. */
  readonly prefix: string;
  /** The folder separator. If empty, the list has no folders. */
  readonly separator: string;
  /** Without it, the keys are sorted by name. */
  readonly order?: 'newest' | undefined;
  /** What is shown of the folder in place of its keys. */
  readonly show?: 'history' | 'deleted' | undefined;
  /** The revision that is chosen in the history. Without it, the newest one is shown. */
  readonly revision?: number | undefined;
  /** The key that is open. */
  readonly key?: string | undefined;
}

/** `home` is the default location, used for an empty query. */
export function addressOf(query: string, home: Pick<Address, 'namespace' | 'prefix'>): Address {
  if (query === '') return { ...home, separator: '/' };
  const fields = new URLSearchParams(query);
  const key = fields.get('key') || undefined;
  const separator = fields.get('separator') ?? '/';
  const prefix = fields.get('prefix') ?? folderOf(key ?? '', separator);
  const order = fields.get('order') === 'newest' ? 'newest' : undefined;
  const show = (['history', 'deleted'] as const).find((it) => it === fields.get('show'));
  const revision = Number(fields.get('revision')) || undefined;
  const namespace = fields.get('namespace') || 'default';
  return { namespace, prefix, separator, order, show, revision, key };
}

/**
 * The inverse of `addressOf`. Leaves out the fields that have their default value. A link without a
 * key always includes the prefix, because an empty query would lead to `home`.
 */
export function linkTo(address: Pick<Address, 'namespace'> & Partial<Address>): string {
  const { namespace, key, separator = '/', prefix = folderOf(key ?? '', separator) } = address;
  const fields = new URLSearchParams({
    ...(namespace !== 'default' && { namespace }),
    ...(separator !== '/' && { separator }),
    ...((key === undefined || prefix !== folderOf(key, separator)) && { prefix }),
    ...(address.order !== undefined && { order: address.order }),
    ...(address.show !== undefined && { show: address.show }),
    ...(address.show === 'history' && address.revision && { revision: String(address.revision) }),
    ...(key !== undefined && { key }),
  });
  // Keep `/` and `:` unescaped, so that the link is readable.
  return `#keys?${fields.toString().replaceAll(/%2F|%3A/g, decodeURIComponent)}`;
}

/** Returns `name` up to and including its last separator. */
export function folderOf(name: string, separator: string): string {
  const at = separator === '' ? -1 : name.lastIndexOf(separator);
  return at < 0 ? '' : name.slice(0, at + separator.length);
}

/** The folders that contain `prefix`, the outermost first. */
export function foldersOf({ prefix, separator }: Address): readonly string[] {
  const names = separator === '' ? [] : prefix.split(separator).slice(0, -1);
  return names.map((_, at) => names.slice(0, at + 1).join(separator) + separator);
}
