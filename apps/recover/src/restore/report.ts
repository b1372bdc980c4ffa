/** The output of `kvstore restore`. */
import type { RestoredFiles, RestoreFilesOptions } from '@kvstore/backup';
import { shellWord } from '@kvstore/std';

/**
 * Returns the summary of a finished restore. `nodeFlags` are the flags for the new node that the
 * user passed to the restore. They are repeated in the suggested start command.
 */
export function resultText(restored: RestoredFiles, nodeFlags: readonly string[]): string {
  const { source, keys, expiredKeys, leasedKeys, settings, newRevision } = restored;
  const settingsWith = (outcome: string): string =>
    Object.entries(settings)
      .flatMap(([name, each]) => (each === outcome ? [name] : []))
      .join(', ');
  const start = ['kvstore', 'start', ...nodeFlags].map(shellWord).join(' ');
  const lines = [
    `Restored ${formatKeyCount(keys)} as of ${source.time}, revision ${source.revision}.`,
    `They come from the cluster ${source.cluster} (${source.clusterId}), and its backup ${source.backup}.`,
    expiredKeys > 0 && `Left out ${formatKeyCount(expiredKeys)}: their time to live had passed.`,
    leasedKeys > 0 &&
      `Left out ${formatKeyCount(leasedKeys)}: they were attached to leases of the old cluster.`,
    settingsWith('restored') && `Restored from the backup: ${settingsWith('restored')}.`,
    settingsWith('none') && `Not set in the backup: ${settingsWith('none')}.`,
    `The store is at revision ${newRevision}. Start it with these options: ${start}`,
    'A backup has no token, TLS or cluster options, so add those that the node should have.',
    'If a node is already waiting on this directory, restart that node instead.',
    'To serve it with `kvstore cluster` or `kvstore node`, run `kvstore cluster adopt` first.',
  ];
  return `${lines.filter(Boolean).join('\n')}\n`;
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
