/** The output of `kvstore restore`. */
import type { RestorableCluster, RestoredFiles, RestoreFilesOptions } from '@kvstore/backup';
import type { RestoreRange } from '@kvstore/contract';

/** Returns the summary of a finished restore, followed by `nextSteps`. */
export function resultText(restored: RestoredFiles, nextSteps: readonly string[]): string {
  const { source, keys, expiredKeys, leasedKeys, settings, newRevision } = restored;
  const settingsWith = (outcome: string): string =>
    Object.entries(settings)
      .flatMap(([name, each]) => (each === outcome ? [name] : []))
      .join(', ');
  const lines = [
    `Restored ${formatKeyCount(keys)} as of ${source.time}, revision ${source.revision}.`,
    `They come from the cluster ${source.cluster} (${source.clusterId}), and its backup ${source.backup}.`,
    expiredKeys > 0 && `Left out ${formatKeyCount(expiredKeys)}: their time to live had passed.`,
    leasedKeys > 0 &&
      `Left out ${formatKeyCount(leasedKeys)}: they were attached to leases of the old cluster.`,
    settingsWith('restored') && `Restored from the backup: ${settingsWith('restored')}.`,
    settingsWith('none') && `Not set in the backup: ${settingsWith('none')}.`,
    `The store is at revision ${newRevision}.`,
    ...nextSteps,
  ];
  return `${lines.filter(Boolean).join('\n')}\n`;
}

/** Returns the output of `--list`. Each line begins with the option that selects it. */
export function listText(clusters: readonly RestorableCluster[]): string {
  const lines = clusters.flatMap(({ id, name, writer, ranges, backups }) => [
    `--from ${id}  the cluster ${name}${writer === undefined ? '' : `, written at ${writer}`}`,
    ...ranges.flatMap((range, index) => rangeLines(range, ranges[index + 1])),
    ...backups.map(
      (backup) =>
        `  --backup ${backup.id}  made at ${backup.time}, revision ${backup.revision}${backup.isHalfRestored === true ? ', half restored' : ''}`,
    ),
  ]);
  return `${lines.join('\n')}\n`;
}

function rangeLines(
  { fromMs, toMs, endsAtGap }: RestoreRange,
  next: RestoreRange | undefined,
): readonly string[] {
  const gap = next
    ? `between ${timeText(toMs)} and ${timeText(next.fromMs)}`
    : `after ${timeText(toMs)}`;
  return [
    // A range without length can be restored only by the id of its backup.
    ...(fromMs < toMs ? [`  --time ${timeText(fromMs)} to ${timeText(toMs)}`] : []),
    ...(endsAtGap ? [`  GAP: nothing ${gap} can be restored`] : []),
  ];
}

function timeText(ms: number): string {
  return new Date(ms).toISOString();
}

/** Shows the phase and its percentage in one line of a terminal. `end` clears that line. */
export function progressReporter(
  output: NodeJS.WriteStream,
): RestoreFilesOptions['progress'] & { end(): void } {
  let phase = '';
  let total = 0;
  let shown = '';
  const show = (text: string): void => {
    if (output.isTTY && text !== shown) output.write(`\r\u001b[K${text}`);
    shown = text;
  };
  return {
    beginPhase: (name, phaseTotal = 0) => {
      phase = name;
      total = phaseTotal;
    },
    update: ({ done = 0 }) => show(`${phase}, ${Math.floor((100 * done) / Math.max(1, total))} %`),
    end: () => show(''),
  };
}

function formatKeyCount(number: number): string {
  return `${number.toLocaleString('en')} ${number === 1 ? 'key' : 'keys'}`;
}
