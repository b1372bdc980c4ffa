/**
 * Finds out which of the given groups a user is a direct member of, searching with the user's own
 * permissions. The server compares the DNs, and no `memberOf` overlay is needed.
 */
import { type Failure, failure } from '@kvstore/contract';
import { foldUsername } from '@kvstore/std';
import type { Client, Entry, Filter } from 'ldapts';
import { resultCodeOf } from './ldap-connection.ts';
import type { NamingAttribute } from './ldap-names.ts';

export interface UserEntry extends NamingAttribute {
  readonly base: string;
  /** `base` if the search base is the user's entry itself, `sub` if the entry is somewhere below it. */
  readonly scope: 'base' | 'sub';
}

/** Servers also return this code for an entry that the user may not see. */
const NO_SUCH_OBJECT = 32;
/** LDAP's special attribute name that asks the server to return no attributes. */
const NO_ATTRIBUTES = '1.1';

/** `client` is bound as the user. `groups` are DNs. Rejects if the connection fails. */
export async function groupsAmong(
  client: Client,
  user: UserEntry,
  groups: readonly string[],
): Promise<readonly string[] | Failure> {
  try {
    return await findGroups(client, user, groups);
  } catch (error) {
    const result = resultCodeOf(error);
    if (result === undefined) throw error;
    const detail = `the LDAP server refuses the search for groups (result code ${result}): check ldap.group_roles and ldap.user_base`;
    return failure('UNAVAILABLE', detail);
  }
}

/**
 * First finds the user's entry, to learn its DN. Then searches each group's own entry with a filter
 * that matches only if the group lists the user.
 */
async function findGroups(
  client: Client,
  { base, scope, attribute, value }: UserEntry,
  groups: readonly string[],
): Promise<readonly string[] | Failure> {
  const { EqualityFilter, OrFilter } = await import('ldapts');
  const has = (attribute: string, value: string): Filter =>
    new EqualityFilter({ attribute, value });
  const [entry, ...others] = await search(client, base, {
    scope,
    filter: has(attribute, value),
    attributes: [attribute],
  });
  // The server's match may ignore accents, which would let one person log in under several
  // usernames. So the entry's name is compared again here.
  const directoryName =
    entry && valuesOf(entry).find((each) => foldUsername(each) === foldUsername(value));
  if (entry === undefined || directoryName === undefined || others.length > 0) {
    const detail = `The directory does not show exactly one entry with ${attribute}=${value} at ${base}, so the groups of this user are unknown.`;
    return failure('UNAUTHENTICATED', detail);
  }
  const filters = [has('member', entry.dn), has('uniqueMember', entry.dn)];
  if (attribute.toLowerCase() === 'uid') filters.push(has('memberUid', directoryName));
  const memberSearch = {
    scope: 'base',
    filter: new OrFilter({ filters }),
    attributes: [NO_ATTRIBUTES],
  } satisfies Search;
  const found = await Promise.all(groups.map((group) => search(client, group, memberSearch)));
  return groups.filter((_, i) => found[i]?.length === 1);
}

type Search = NonNullable<Parameters<Client['search']>[1]>;

/** Returns at most two entries, which is enough to tell whether a match is unique. */
async function search(client: Client, base: string, options: Search): Promise<readonly Entry[]> {
  try {
    return (await client.search(base, { ...options, sizeLimit: 2 })).searchEntries;
  } catch (error) {
    if (resultCodeOf(error) === NO_SUCH_OBJECT) return [];
    throw error;
  }
}

function valuesOf({ dn: _, ...attributes }: Entry): readonly string[] {
  return Object.values(attributes).flat().map(String);
}
