/** The keys of a folder and its subfolders that were deleted or have expired, the newest first. */
import { useMemo } from 'preact/hooks';
import { linkTo } from '../keys/address.ts';
import { shortened } from '../keys/editable.ts';
import { formatTime, plural } from '../parts/format.ts';
import { PagedTable } from '../parts/paged-table.tsx';
import { LogEnd, useLog } from './log-end.tsx';
import type { PastProps } from './past-props.ts';
import { Removals } from './removals.ts';
import { RevisionReader } from './revision-log.ts';

export function DeletedKeys({ session, address, writeCount }: PastProps) {
  const { namespace, prefix } = address;
  const { removals, reader } = useMemo(() => {
    const found = new Removals();
    return {
      removals: found,
      reader: new RevisionReader({
        kv: session.kv.namespace(namespace),
        prefix,
        pageSize: 1_000,
        stepItems: 5_000,
        itemsOf: (revisions) => found.find(revisions),
      }),
    };
  }, [session.kv, namespace, prefix, writeCount]);
  const loaded = useLog(reader);
  const rows = loaded.log?.items;
  // Beside the editor there is no room for these, and its history shows them.
  const isWide = address.key === undefined;
  return (
    <>
      <PagedTable
        title="Deleted and expired keys"
        noun="keys"
        rows={rows}
        idOf={({ key }) => key}
        textsOf={({ revision }) => [revision.author, revision.message]}
        empty={loaded.log?.cursor ? 'None in the newest revisions.' : 'None in the history.'}
        isOrdered
        wraps
        columns={[
          [
            'Key',
            ({ key }) => (
              <a class="key" href={linkTo({ ...address, key })}>
                {key}
              </a>
            ),
          ],
          ['Change', ({ isExpiry }) => (isExpiry ? 'expired' : 'deleted')],
          ['Time', ({ revision }) => formatTime(revision.time)],
          isWide && ['Author', ({ revision: { author } }) => author && <bdi>{author}</bdi>],
          isWide && [
            'Message',
            ({ revision: { message } }) => message && <div class="prose">{shortened(message)}</div>,
          ],
        ]}
      />
      {removals.unnamedCount > 0 && (
        <p class="faint">
          This list ignores {plural(removals.unnamedCount, 'change')} of very large revisions. Use a
          longer prefix to include them.
        </p>
      )}
      <LogEnd of={loaded} session={session} older="Search older revisions" />
    </>
  );
}
