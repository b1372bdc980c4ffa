/** Stands in for an empty list, and leads to the other namespaces that have keys with its prefix. */
import type { ReplyOf } from '@kvstore/client';
import { useEffect } from 'preact/hooks';
import { type Loaded, useLoaded } from '../parts/hooks.ts';
import type { Session } from '../session.ts';
import { type Address, linkTo } from './address.ts';

export type Namespaces = Loaded<ReplyOf<'Namespaces'>>;

interface NoKeysProps {
  readonly session: Session;
  readonly address: Address;
  readonly namespaces: Namespaces;
  /** Whether to open the first of these namespaces without a click. */
  readonly opensFirst: boolean;
}

const SEARCHED_MAX = 10;

export function NoKeys({ session, address, namespaces, opensFirst }: NoKeysProps) {
  const { value: others } = useLoaded(
    () => othersWithKeys(session, address, namespaces.value),
    [namespaces.value],
  );
  const linkOf = (namespace: string): string => linkTo({ ...address, namespace, key: undefined });
  const first = others?.[0];
  useEffect(() => {
    if (opensFirst && first !== undefined) location.replace(linkOf(first));
  }, [opensFirst, first]);
  return (
    <p class="row faint">
      No keys here.{first !== undefined && ' Other namespaces have some:'}
      {others?.map((namespace) => (
        <a href={linkOf(namespace)}>{namespace}</a>
      ))}
    </p>
  );
}

/**
 * The largest comes first. The store names only namespaces that the user may list entirely, so those
 * of the user's roles are searched too.
 */
async function othersWithKeys(
  { kv, access }: Session,
  { namespace: own, prefix }: Address,
  { namespaces = [] }: ReplyOf<'Namespaces'> = {},
): Promise<readonly string[]> {
  const largest = namespaces.toSorted((a, b) => (b.keys ?? 0) - (a.keys ?? 0));
  const names = new Set([...largest.map(({ name = '' }) => name), ...(access.namespaces ?? [])]);
  names.delete(own);
  const searches = [...names].slice(0, SEARCHED_MAX).map((namespace) =>
    kv.call('List', { namespace, prefix, limit: 1, keys_only: true }).then(
      ({ entries }) => (entries?.length ? [namespace] : []),
      // The user's roles may differ between namespaces.
      () => [],
    ),
  );
  return (await Promise.all(searches)).flat();
}
