/** The revisions of a folder and its subfolders, the newest first, beside the details of one. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { folderOf, linkTo } from '../keys/address.ts';
import { formatTime, plural } from '../parts/format.ts';
import { useAction } from '../parts/hooks.ts';
import { hasPermission } from '../permissions.ts';
import { LogEnd, useLog } from './log-end.tsx';
import type { PastProps } from './past-props.ts';
import { RevertDialog } from './revert-dialog.tsx';
import { classify, RevisionDetails } from './revision-details.tsx';
import { type Revision, RevisionReader } from './revision-log.ts';

const PAGE_REVISIONS = 50;

export function FolderHistory({ session, address, writeCount, onChanged }: PastProps) {
  const { namespace, prefix, separator, revision: chosen } = address;
  const kv = useMemo(() => session.kv.namespace(namespace), [session.kv, namespace]);
  const reader = useMemo(
    () =>
      new RevisionReader({
        kv,
        prefix,
        pageSize: PAGE_REVISIONS,
        stepItems: PAGE_REVISIONS,
        itemsOf: (revisions) => revisions,
      }),
    [kv, prefix, writeCount],
  );
  const loaded = useLog(reader);
  const choose = (revision: number | undefined): void => {
    location.hash = linkTo({ ...address, revision });
  };
  /** The revision to revert to, set while the dialog is open. */
  const [target, setTarget] = useState<number>();
  const action = useAction(onChanged);
  const revisions = loaded.log?.items ?? [];
  const shown = revisions.find(({ revision }) => chosen === undefined || revision === chosen);
  // A link may name a revision that is older than those read so far.
  const isChosenOlder =
    chosen !== undefined &&
    Boolean(loaded.log?.cursor) &&
    chosen < (revisions.at(-1)?.revision ?? Infinity);
  useEffect(() => {
    if (isChosenOlder) loaded.loadOlder();
  }, [isChosenOlder, loaded.log]);
  const mayRevert = hasPermission(session.access, 'kvstore:write', prefix);
  const onReverted = (result: string): void => {
    setTarget(undefined);
    choose(undefined);
    action.report(result);
  };
  return (
    <>
      <p role="status">{action.notice}</p>
      <div class="past">
        <section class="revisions" aria-label="Revisions">
          {revisions.map((each) => (
            <button
              key={each.revision}
              aria-current={each === shown}
              onClick={() => choose(each.revision)}
            >
              <Summary of={each} folder={folderOf(prefix, separator)} />
            </button>
          ))}
          {loaded.log && revisions.length === 0 && (
            <p class="faint">
              {loaded.log.cursor
                ? 'No changes in the newest revisions.'
                : 'No changes in the history.'}
            </p>
          )}
          <LogEnd of={loaded} session={session} older="Older revisions" />
        </section>
        {chosen && loaded.log && !shown && !isChosenOlder && (
          <p class="faint">The history of this folder has no revision {chosen}.</p>
        )}
        {shown && (
          <RevisionDetails
            key={shown.revision}
            kv={kv}
            of={shown}
            onRevert={mayRevert ? setTarget : undefined}
          />
        )}
      </div>
      {target !== undefined && (
        <RevertDialog
          kv={kv}
          prefix={prefix}
          revision={target}
          onReverted={onReverted}
          onConflict={onChanged}
          onClose={() => setTarget(undefined)}
        />
      )}
    </>
  );
}

/** Without a message, the title says what has changed. */
function Summary({ of, folder }: { of: Revision; folder: string }) {
  const { revision, time, author, message, changes: [first = {}] = [], change_count = 0 } = of;
  const changed =
    change_count === 1
      ? `${first.key?.slice(folder.length) || first.key} ${classify(first).verb}`
      : plural(change_count, 'key');
  return (
    <>
      <span>{message ?? changed}</span>
      <span class="faint number">{revision}</span>
      <span class="faint facts-line">
        <bdi>{author}</bdi>
        {author && message && ' · '}
        {message && changed}
      </span>
      <span class="faint facts-line">{formatTime(time)}</span>
    </>
  );
}
