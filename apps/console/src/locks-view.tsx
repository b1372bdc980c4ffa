/**
 * Locks and leases. The API cannot list them, so the view searches for keys that have a lease,
 * which includes all locks.
 */
import { Entry, type KvClient, type ReplyOf } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { previewOf } from './keys/editable.ts';
import { KeyLink } from './keys/key-link.tsx';
import {
  ConfirmButton,
  Field,
  Form,
  ActionOutcome,
  ErrorNotice,
  Table,
} from './parts/controls.tsx';
import { formatCount, plural, formatTime, timeLeft } from './parts/format.ts';
import { useAction, useLoaded } from './parts/hooks.ts';
import { defaultKeyRange, hasPermission } from './permissions.ts';
import type { ViewProps } from './session.ts';

interface Range {
  readonly namespace: string;
  readonly prefix: string;
  readonly start?: string;
}

/** A search stops after `PAGES_MAX` pages, or once it has found `FOUND_MAX` keys. */
const PAGES_MAX = 10;
const FOUND_MAX = 100;

export function LocksView({ session: { kv, access } }: ViewProps) {
  const [range, setRange] = useState<Range>(defaultKeyRange(access));
  const found = useLoaded(() => search(kv, range), [kv, range]);
  const action = useAction(found.reload);
  const result = found.error === undefined ? found.value : undefined;
  const { namespace = '', entries, leases, searched = 0, next } = result ?? {};
  // The table of leases needs no such check: without this permission, no lease can be read.
  const mayWrite = hasPermission(access, 'kvstore:write');
  const release = async ({ key: name, lease = 0 }: Entry): Promise<string> => {
    const { existed } = await kv.call('LockRelease', { namespace, name, lease });
    return existed ? `${name} was released.` : `${name} was no longer held.`;
  };
  const revoke = async (lease: number): Promise<string> => {
    const { deleted = 0 } = await kv.call('LeaseRevoke', { namespace, lease });
    return `Revoked lease ${lease} and deleted ${plural(deleted, 'key')}.`;
  };
  return (
    <>
      <Form
        onSubmit={({ namespace = '', prefix = '' }) =>
          setRange({ namespace: namespace || 'default', prefix })
        }
      >
        <Field label="Namespace" name="namespace" defaultValue={range.namespace} />
        <Field label="Prefix" name="prefix" defaultValue={range.prefix} />
        <button class="primary">Search</button>
        {next !== undefined && (
          <button type="button" onClick={() => setRange({ ...range, start: next })}>
            Search further
          </button>
        )}
      </Form>
      <ErrorNotice of={found.error} />
      <p class="faint">
        {result && `Searched ${plural(searched, 'key')}${next ? `, up to ${next}` : ''}.`}
      </p>
      <ActionOutcome of={action} />
      <Table
        title="Locks and other keys with a lease"
        rows={entries}
        idOf={({ key }) => key}
        empty={
          <>
            None found. A program takes a lock with <code>await kv.lock('report')</code>.
          </>
        }
        columns={[
          ['Key', ({ key }) => <KeyLink namespace={namespace} name={key} />],
          ['Holder', (entry) => <span class="key">{previewOf(entry)}</span>],
          ['Since', ({ createdAt }) => formatTime(createdAt)],
          ['#Fencing revision', ({ createRevision }) => createRevision],
          ['#Lease', ({ lease }) => lease],
          mayWrite && [
            'Actions',
            (entry) => (
              <ConfirmButton
                label="Release"
                of={entry.key}
                question={`Delete the key ${entry.key}? Its holder will lose the lock.`}
                onConfirm={() => action.run(() => release(entry))}
              />
            ),
          ],
        ]}
      />
      {leases !== undefined && leases.length > 0 && (
        <Table
          title="Their leases"
          rows={leases}
          idOf={({ lease }) => lease}
          columns={[
            ['Lease', ({ lease }) => lease],
            ['#Time to live', ({ ttl_seconds: seconds }) => `${formatCount(seconds)} s`],
            ['#Expires in', ({ expires_at: at }) => timeLeft(at)],
            ['#Keys', ({ keys = [] }) => formatCount(keys.length)],
            [
              'Actions',
              ({ lease = 0 }) => (
                <ConfirmButton
                  label="Revoke"
                  of={`lease ${lease}`}
                  question={`Revoke lease ${lease}? All its keys will be deleted.`}
                  onConfirm={() => action.run(() => revoke(lease))}
                />
              ),
            ],
          ]}
        />
      )}
    </>
  );
}

/**
 * Scans the range for keys with a lease. In the result, `next` is the key at which to continue, or
 * undefined if the whole range was searched.
 */
async function search(kv: KvClient, range: Range) {
  const { namespace } = range;
  const entries: Entry[] = [];
  let searched = 0;
  let lastSearchedKey = range.start ?? '';
  // '' asks for the first page, and undefined means that the last page has been read.
  let cursor: string | undefined = '';
  let firstSkippedKey: string | undefined;
  for (let pages = 0; pages < PAGES_MAX && cursor !== undefined; pages++) {
    const page: ReplyOf<'List'> = await kv.call('List', { ...range, cursor, limit: 1_000 });
    for (const { key = '', ...json } of page.entries ?? []) {
      if (entries.length === FOUND_MAX) {
        firstSkippedKey = key;
        break;
      }
      searched++;
      lastSearchedKey = key;
      if (json.lease) entries.push(new Entry({ ...json, key }));
    }
    cursor = page.next_cursor;
    if (firstSkippedKey) break;
  }
  const hasMorePages = cursor !== undefined;
  const next = firstSkippedKey ?? (hasMorePages ? lastSearchedKey : undefined);
  // Ignore failures: a lease may have expired since the listing, and reading a lease requires write
  // permission.
  const answers = await Promise.allSettled(
    [...new Set(entries.map(({ lease = 0 }) => lease))].map((lease) =>
      kv.call('LeaseGet', { namespace, lease }),
    ),
  );
  const leases = answers.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
  return { namespace, entries, leases, searched, next };
}
