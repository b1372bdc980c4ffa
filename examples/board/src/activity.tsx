/**
 * The newest activity of all people. The store decides the order and the time, and the key names
 * the person. People may only create these keys, so nobody can edit or remove an item.
 */
import type { Entry } from 'kvstore/client';
import { useView } from 'kvstore/client/react';
import { z } from 'zod';
import { nameOf, type Session } from './session.ts';

const SHOWN = 10;
const Item = z.object({ text: z.string() });

export function record({ kv, sub }: Session, text: string): Promise<unknown> {
  return kv.put(`activity/${sub}/${crypto.randomUUID()}`, { text });
}

export function Activity({ kv }: Session) {
  const newest = kv
    .collection('activity/', Item)
    .view({ index: 'created', reverse: true, limit: SHOWN });
  const { entries, error } = useView(newest);
  return (
    <section>
      <h2>Recent activity</h2>
      {error && (
        <p role="alert">
          {error.message} <button onClick={newest.retry}>Retry</button>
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
    </section>
  );
}

/** A value that is older than the store's schema must not break the page. */
function textOf(item: Entry<z.infer<typeof Item>>): string {
  try {
    return item.value.text;
  } catch {
    return 'did something unreadable';
  }
}
