import { ONE_NODE } from '../../faults/flags.ts';
import type { Line, Signal, Subject } from '../line.ts';
import { alert, commandPrints, kvstore, problem } from '../signals.ts';

const verifyFails: Signal = {
  title: '`kvstore backup verify` exits with 1',
  async read(target) {
    const { code, output } = await kvstore(target, 'backup', 'verify');
    if (code !== 0 && !(code === 1 && output.includes('failing'))) throw new Error(output);
    return { isRed: code === 1, seen: output };
  },
};

const OF_A_FOLDER = {
  hangs: 'its file system is frozen',
  missing: 'it is renamed',
  replaced: 'an empty disk is mounted over it',
};
const OF_A_BUCKET = {
  hangs: 'the server stops answering',
  missing: 'the server refuses connections',
  replaced: 'another server with an empty bucket has the address',
};

function linesOf(
  dependency: string,
  fault: string,
  examples: typeof OF_A_FOLDER,
  alertName: string,
): readonly Line[] {
  return (['hangs', 'missing', 'replaced'] as const).map((kind) => ({
    dependency,
    kind,
    example: examples[kind],
    fault: `${kind === 'hangs' ? 'hanging' : kind}-${fault}`,
    clusters: [ONE_NODE],
    signals: [
      verifyFails,
      commandPrints('backup list', 'FAILING'),
      commandPrints('status', 'FAILING on'),
      problem('backups'),
      alert(alertName),
    ],
    withinSeconds: kind === 'hangs' ? 45 : 15,
  }));
}

export const backups: Subject = {
  title: 'Backups',
  remarks:
    'A destination that refuses or blocks only writes shows with the next write to the store. `kvstore status` and the check `backups` of `/readyz?verbose` report backups on a single node and in clusters without NATS, ' +
    'where they also report the destinations of [standby nodes](backup-rules.md#standby-nodes).',
  lines: [
    ...linesOf('the backup folder', 'backup-folder', OF_A_FOLDER, 'BackupPlaceLost'),
    ...linesOf('the backup bucket', 'backup-bucket', OF_A_BUCKET, 'BackupPlaceLost'),
    ...linesOf('the folder of the copy', 'backup-copy', OF_A_FOLDER, 'BackupCopyFails'),
  ],
};
