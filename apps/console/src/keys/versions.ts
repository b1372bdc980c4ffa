/**
 * The history of a key, a page at a time. The history is read over REST, except for keys that a URL
 * path cannot express, such as `.` and `..`. Those use GraphQL, which sends the key in the body.
 */
import { Entry, type KvClient, KvError, type KvErrorCode } from '@kvstore/client';
import { showsLocalCopy } from '../local-copy.ts';
import { authorizationOf, newRequestId, type Session, STORE_URL } from '../session.ts';
import { isUrlSafeKey } from './editable.ts';

export interface KeyLocation {
  readonly namespace: string;
  readonly key: string;
}

export interface Versions {
  /** The newest first. */
  readonly entries: readonly Entry[];
  /** Undefined if there are no older versions. */
  readonly cursor: string | undefined;
}

const PAGE_SIZE = 20;
const QUERY = `query ($namespace: String, $key: String!, $cursor: String, $consistency: Consistency) {
  history(namespace: $namespace, key: $key, first: ${PAGE_SIZE}, after: $cursor, consistency: $consistency) {
    nodes {
      key version mod_revision: modRevision updated_at: updatedAt removed author message
      value omitted_bytes: omittedBytes text checksum tags { name value }
      content_type: contentType content_encoding: contentEncoding expires_at: expiresAt lease
    }
    pageInfo { hasNextPage endCursor }
  }
}`;

interface GraphqlVersion {
  readonly key: string;
  readonly removed: string | null;
  readonly text: string | null;
  readonly tags: readonly { readonly name: string; readonly value: string }[];
}

interface GraphqlAnswer {
  readonly errors?: readonly { message: string; extensions: { code: KvErrorCode } }[];
  readonly data: {
    readonly history: {
      readonly nodes: readonly GraphqlVersion[];
      readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string };
    };
  };
}

export async function fetchVersions(
  session: Session,
  place: KeyLocation,
  cursor?: string,
): Promise<Versions> {
  if (!isUrlSafeKey(place.key)) return fetchViaGraphql(session, place, cursor);
  const page = await session.kv.call('History', {
    ...place,
    limit: PAGE_SIZE,
    ...(cursor && { cursor }),
  });
  const entries = (page.entries ?? []).map((json) => new Entry({ ...json, key: place.key }));
  return { entries, cursor: page.next_cursor };
}

/** Reads the version that `revision` wrote. History may have passed that revision and still keep the version. */
export async function fetchVersion(
  kv: Pick<KvClient, 'get'>,
  key: string,
  revision: number,
): Promise<Entry | undefined> {
  try {
    return await kv.get(key, { revision });
  } catch (error) {
    const oldest = KvError.is(error, 'REVISION_COMPACTED') ? error.details['oldest'] : undefined;
    const kept = typeof oldest === 'number' ? await kv.get(key, { revision: oldest }) : undefined;
    if (kept?.revision !== revision) throw error;
    return kept;
  }
}

async function fetchViaGraphql(
  session: Session,
  place: KeyLocation,
  cursor?: string,
): Promise<Versions> {
  const consistency = showsLocalCopy() ? 'EVENTUAL' : undefined;
  const answer = await fetch(`${STORE_URL}graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...authorizationOf(session), ...newRequestId() },
    body: JSON.stringify({ query: QUERY, variables: { ...place, cursor, consistency } }),
  });
  if (!answer.ok) throw new Error(`The history cannot be read: status ${answer.status}.`);
  const { errors: [error] = [], data } = (await answer.json()) as GraphqlAnswer;
  if (error !== undefined) throw new KvError(error.extensions.code, error.message);
  const { nodes, pageInfo } = data.history;
  const entries = nodes.map(({ key, removed, text, tags, ...fields }) => {
    return new Entry({
      ...Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null)),
      key,
      tags: Object.fromEntries(tags.map(({ name, value }) => [name, value])),
      ...(removed !== null && { removed: removed.toLowerCase() }),
      // Without a text, `value` has the bytes in base64.
      ...(text === null ? { encoding: 'base64' } : { value: text }),
    });
  });
  return { entries, cursor: pageInfo.hasNextPage ? pageInfo.endCursor : undefined };
}
