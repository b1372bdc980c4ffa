/** The live columns. A write changes no state of the page: it shows when the views deliver it. */
import type { Entry, View } from 'kvstore/client';
import { useView } from 'kvstore/client/react';
import type { ReactNode } from 'react';
import { Form, useAction } from './action.tsx';
import { Activity, record } from './activity.tsx';
import { Card, cardOf } from './card.ts';
import { nameOf, type Session } from './session.ts';

type Action = (card: Entry<Card>) => Promise<unknown>;

export function Board({ kv, sub }: Session) {
  const own = kv.collection(`users/${sub}/`, Card);
  const shared = kv.collection('cards/', Card);
  // Each write names the revision that the person saw, so if two people take a card, the second write fails.
  const take: Action = (card) =>
    kv.patch(card.fullKey, { assignee: sub }, { ifRevision: card.revision });
  const drop: Action = (card) =>
    kv.patch(card.fullKey, { assignee: null }, { ifRevision: card.revision });
  const remove: Action = (card) => kv.delete(card.fullKey, { ifRevision: card.revision });
  const share: Action = async (card) => {
    const move = kv.atomic().check(card).delete(card.fullKey).set(`cards/${newId()}`, card.value);
    if (!(await move.commit()).ok) throw new Error('The card has changed. Try again.');
  };
  const recorded =
    (verb: string, action: Action): Action =>
    (card) =>
      action(card).then(() => record({ kv, sub }, `${verb} ${cardOf(card).title}`));
  return (
    <main>
      <Column
        title="Private"
        view={own.view()}
        actions={{ Share: recorded('shared', share), Delete: remove }}
      >
        <Form onSubmit={({ title = '' }) => own.put(newId(), { title })}>
          <label>
            New card
            <input name="title" required />
          </label>
          <button>Add</button>
        </Form>
      </Column>
      <Column
        title="Shared"
        view={shared.view()}
        actions={{ Take: recorded('took', take), Delete: remove }}
      />
      <Column
        title="My cards"
        view={shared.view({ index: 'assignee', eq: sub })}
        actions={{ Drop: recorded('dropped', drop) }}
      />
      <Activity kv={kv} sub={sub} />
    </main>
  );
}

interface ColumnProps {
  readonly title: string;
  readonly view: View<Entry<Card>>;
  readonly actions: Readonly<Record<string, Action>>;
  readonly children?: ReactNode;
}

function Column({ title, view, actions, children }: ColumnProps) {
  const { status, entries, error, isConnected } = useView(view);
  const [follow, problem] = useAction();
  return (
    <section>
      <h2>
        {title} ({status === 'loading' ? '…' : entries.length})
      </h2>
      {status === 'ready' && !isConnected && <p role="status">Reconnecting…</p>}
      {error && (
        <p role="alert">
          {error.message} <button onClick={view.retry}>Retry</button>
        </p>
      )}
      <ul>
        {entries.map((card) => {
          const { title: name, assignee } = cardOf(card);
          return (
            <li key={card.key}>
              <span>
                {name}
                {assignee && <small>{nameOf(assignee)}</small>}
              </span>
              {Object.entries(actions).map(([label, run]) => (
                <button
                  key={label}
                  aria-label={`${label} ${name}`}
                  onClick={() => follow(run(card))}
                >
                  {label}
                </button>
              ))}
            </li>
          );
        })}
      </ul>
      {problem}
      {children}
    </section>
  );
}

/** Ids begin with the time, so key order shows the oldest card first. */
function newId(): string {
  return `${Date.now()}-${crypto.randomUUID()}`;
}
