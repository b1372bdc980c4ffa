/**
 * Shows changes live. The URL holds the starting revision, so the same changes reappear when the
 * user opens a key and comes back.
 */
import type { KvClient } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { KeyLink } from '../keys/key-link.tsx';
import { ActionOutcome, Field, Form, ErrorNotice, Table } from '../parts/controls.tsx';
import { formatCount, formatTime } from '../parts/format.ts';
import { isOutage, useAction } from '../parts/hooks.ts';
import { type Fields, fieldsOf, viewLink } from '../parts/links.ts';
import { defaultKeyRange } from '../permissions.ts';
import type { ViewProps } from '../session.ts';
import { useEvents, type Watched } from './events.ts';

export function WatchView({ session: { kv, access }, query }: ViewProps) {
  const watched = fieldsOf(query, { ...defaultKeyRange(access), after: '' });
  const [restartCount, setRestartCount] = useState(0);
  const action = useAction();
  const start = async ({ namespace: given, prefix = '', after }: Fields): Promise<void> => {
    const namespace = given || 'default';
    // A minimal listing returns the current revision, after which the watch starts by default.
    const { revision = 0 } = await kv.call('List', {
      namespace,
      prefix,
      limit: 1,
      keys_only: true,
    });
    const link = viewLink('#watch', { namespace, prefix, after: after || String(revision) });
    // An unchanged URL would not restart the watch, so give `Changes` a new key.
    if (link === location.hash) setRestartCount(restartCount + 1);
    location.hash = link;
  };
  return (
    <section key={query}>
      <Form onSubmit={(fields) => action.run(() => start(fields))}>
        <Field label="Namespace" name="namespace" defaultValue={watched.namespace} />
        <Field label="Prefix" name="prefix" defaultValue={watched.prefix} />
        <Field label="After revision" name="after" type="number" placeholder="current" />
        <button class="primary">Watch</button>
      </Form>
      <ActionOutcome of={action} />
      {watched.after !== '' && <Changes key={restartCount} kv={kv} watched={watched} />}
    </section>
  );
}

function Changes({ kv, watched }: { kv: KvClient; watched: Watched }) {
  const [isPaused, setPaused] = useState(false);
  const { rows, total, error } = useEvents(kv, watched, isPaused);
  const state = error === undefined ? `Watching after revision ${watched.after}.` : 'Reconnecting.';
  return (
    <>
      {(error === undefined || isOutage(error)) && (
        <p>
          <button onClick={() => setPaused(!isPaused)}>{isPaused ? 'Resume' : 'Pause'}</button>{' '}
          <span role="status">{isPaused ? 'Paused.' : state}</span>
        </p>
      )}
      <ErrorNotice of={error} />
      <Table
        title={
          total > rows.length
            ? `The last ${rows.length} of ${formatCount(total)} changes`
            : 'Changes'
        }
        rows={rows}
        idOf={({ id }) => id}
        empty="None so far."
        wraps
        columns={[
          ['Time', (row) => <time title={row.time}>{formatTime(row.time)}</time>],
          ['#Revision', ({ revision }) => revision],
          ['Change', ({ type }) => type],
          ['Key', ({ key }) => <KeyLink namespace={watched.namespace} name={key} />],
          ['Value', ({ value }) => value && <span class="key">{value}</span>],
        ]}
      />
    </>
  );
}
