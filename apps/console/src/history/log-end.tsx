/** Loads a log of revisions for a view, and shows below it how to go on, or where history ends. */
import { useState } from 'preact/hooks';
import { ErrorNotice } from '../parts/controls.tsx';
import { useLoaded } from '../parts/hooks.ts';
import type { Session } from '../session.ts';
import type { RevisionLog, RevisionReader } from './revision-log.ts';

interface LoadedLog<Item> {
  /** While another reader begins, this is the log of the previous one. */
  readonly log: RevisionLog<Item> | undefined;
  readonly error: unknown;
  readonly isLoading: boolean;
  readonly loadOlder: () => void;
}

export function useLog<Item>(reader: RevisionReader<Item>): LoadedLog<Item> {
  const [isLoading, setLoading] = useState(true);
  const { value, error, reload } = useLoaded(() => {
    setLoading(true);
    return reader.step().finally(() => setLoading(false));
  }, [reader]);
  return { log: value, error, isLoading, loadOlder: reload };
}

interface LogEndProps {
  readonly of: LoadedLog<unknown>;
  readonly session: Session;
  /** The label of the button that reads older revisions. */
  readonly older: string;
}

export function LogEnd({ of: { log, error, isLoading, loadOlder }, session, older }: LogEndProps) {
  if (log === undefined && error === undefined) return <p class="faint">Loading.</p>;
  if (error !== undefined || log?.cursor !== undefined) {
    return (
      <>
        <ErrorNotice of={error} />
        <p>
          <button disabled={isLoading} onClick={loadOlder}>
            {error === undefined ? older : 'Retry'}
          </button>
        </p>
      </>
    );
  }
  if (!log?.oldest) return null;
  return (
    <p class="faint">
      Changes up to revision {log.oldest} are no longer available.{' '}
      {session.access.guest
        ? 'Guests need kvstore:history to look back more than two minutes.'
        : 'A backup may have them.'}
    </p>
  );
}
