/**
 * The newest activity of all people. The store decides the order and the time, and the key names
 * the person. People may only create these keys, so nobody can edit or remove an item.
 */
import type { Entry } from 'kvstore/client';
import { useView } from 'kvstore/client/react';
import { z } from 'zod';
import type { Activity as Item } from './activity-item.ts';
import { nameOf, type Session } from './session.ts';

const PAGE_SIZE = 10;
/** `Item` is generated from the store's schema, so this stops compiling when the two differ. */
const ItemSchema: z.ZodType<Item> = z.object({ text: z.string() });

export function record({ kv, sub }: Session, text: string): Promise<unknown> {
  return kv.put(`activity/${sub}/${crypto.randomUUID()}`, { text } satisfies Item);
}

export function Activity({ kv }: Session) {
  const feed = kv
    .collection('activity/', ItemSchema)
    .view({ index: 'created', reverse: true, limit: PAGE_SIZE })
    .paged();
  const { entries, error, hasMore, isLoadingMore } = useView(feed);
  return (
    <section className="activity">
      <h2>Recent activity</h2>
      {error && (
        <p role="alert">
          {error.message} <button onClick={feed.retry}>Retry</button>
        </p>
      )}
      <ul>
        {entries.map((item) => (
          <li key={item.key}>
            <span>
              {nameOf(item.key.split('/')[0] ?? '')} {textOf(item)}
              <small>{item.createdAt?.toLocaleString()}</small>
            </span>
          </li>
        ))}
      </ul>
      {hasMore && (
        <button aria-busy={isLoadingMore} onClick={() => isLoadingMore || feed.loadMore()}>
          Load older
        </button>
      )}
    </section>
  );
}

/** A value that is older than the store's schema must not break the page. */
function textOf(item: Entry<Item>): string {
  try {
    return item.value.text;
  } catch {
    return 'did something unreadable';
  }
}
