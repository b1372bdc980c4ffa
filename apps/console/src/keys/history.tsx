/** Lists the versions of a key, and shows the diff between any two. */
import type { Entry } from '@kvstore/client';
import { useEffect, useState } from 'preact/hooks';
import { ErrorNotice, Table } from '../parts/controls.tsx';
import { formatTime } from '../parts/format.ts';
import { useAction, useLoaded } from '../parts/hooks.ts';
import type { Session } from '../session.ts';
import { Difference } from './difference.tsx';
import { stateOf } from './key-state.ts';
import { type KeyLocation, type Versions, fetchVersions } from './versions.ts';

interface HistoryProps {
  readonly session: Session;
  readonly place: KeyLocation;
  /** Undefined if the user may not write the key. */
  readonly onRestore: ((version: Entry) => void) | undefined;
  /** Receives the first page of versions, which include removals. */
  readonly onLoaded: (versions: readonly Entry[]) => void;
}

export function History({ session, place, onRestore, onLoaded }: HistoryProps) {
  const firstPage = useLoaded(() => fetchVersions(session, place), []);
  useEffect(() => onLoaded(firstPage.value?.entries ?? []), [firstPage.value]);
  const [mergedPages, setMergedPages] = useState<Versions>();
  const [chosen, setChosen] = useState<{ from?: Entry; to?: Entry }>({});
  const action = useAction();
  const { entries, cursor } = mergedPages ?? firstPage.value ?? {};
  // Versions come newest first, so the default compares the newest two.
  const { from = entries?.[1], to = entries?.[0] } = chosen;
  const radioButton = (side: 'from' | 'to', entry: Entry) => (
    <input
      type="radio"
      name={side}
      aria-label={`Compare ${side} revision ${entry.revision}`}
      checked={entry === (side === 'from' ? from : to)}
      onChange={() => setChosen({ ...chosen, [side]: entry })}
    />
  );
  const showOlder = async (): Promise<void> => {
    const page = await fetchVersions(session, place, cursor);
    setMergedPages({ ...page, entries: [...(entries ?? []), ...page.entries] });
  };
  return (
    <>
      <Table
        title="History"
        rows={entries}
        idOf={({ revision }) => revision}
        empty="No versions are retained."
        columns={[
          ['From', (entry) => radioButton('from', entry)],
          ['To', (entry) => radioButton('to', entry)],
          ['#Revision', ({ revision }) => revision],
          // `removed` is 'delete' or 'expire', and is shown as "deleted" or "expired".
          ['Change', ({ removed, version }) => (removed ? `${removed}d` : `version ${version}`)],
          [
            entries?.some(({ author }) => author) ? 'Time and author' : 'Time',
            ({ updatedAt, author, message }) => (
              <>
                {formatTime(updatedAt)}
                {author && ' · '}
                <bdi class="prose">{author}</bdi>
                {message && <div class="prose faint">{message}</div>}
              </>
            ),
          ],
          onRestore !== undefined && [
            'Actions',
            (entry) =>
              entry !== entries?.[0] &&
              !entry.removed && (
                <button
                  aria-label={`Restore revision ${entry.revision}`}
                  onClick={() => onRestore(entry)}
                >
                  Restore
                </button>
              ),
          ],
        ]}
      />
      {cursor !== undefined && (
        <button onClick={() => action.run(showOlder)}>Older versions</button>
      )}
      <ErrorNotice of={firstPage.error ?? action.error} />
      {from && to && (
        <section aria-label="Difference">
          <h2>
            From revision {from.revision} to {to.revision}
          </h2>
          <Difference from={stateOf(from)} to={stateOf(to)} />
        </section>
      )}
    </>
  );
}
