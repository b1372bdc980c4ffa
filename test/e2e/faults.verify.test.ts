/** Every fault of docs/operate/faults.md on a real cluster: the line and the metric that the page names tell it. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, needsLinux } from '@kvstore/testing';
import { ClusterProcess, killLeftoverClusters } from '../support/cluster-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { mountTmpfs } from '../support/tmpfs.ts';
import { CLOCK_SCRIPT, clocksOf, faultRows, SMALL_DISK, type Struck } from './fault-rows.ts';

/** What a busy machine adds, and what goes on for seconds after an earlier fault. */
const OTHERS = [
  'this process was stalled',
  'no answer from the ',
  'refused frames ',
  'NATS: slow',
  'NATS: disconnected',
  'NATS: reconnecting',
  'archive of the log: ',
  'entries do not reach a majority',
  'the disk is stalled',
  // After an election that the member with the small disk has won.
  'the disk of this leader is full',
];

let directory: ReturnType<typeof temporaryDirectory>;
let disk: { unmount(): void };
let cluster: ClusterProcess;

beforeAll(async () => {
  directory = temporaryDirectory();
  const small = join(directory.path, SMALL_DISK);
  mkdirSync(small);
  disk = mountTmpfs(small, 'size=96m');
  mkdirSync(clocksOf(directory.path));
  const script = join(directory.path, 'clock.cjs');
  writeFileSync(script, CLOCK_SCRIPT);
  const env = { TEST_CLOCKS: clocksOf(directory.path), NODE_OPTIONS: `--require ${script}` };
  cluster = await ClusterProcess.start({ dataDir: directory.path, args: ['--nats', '3'], env });
});
afterAll(async () => {
  await killLeftoverClusters();
  disk.unmount();
  directory.remove();
});

interface Line {
  readonly level: string;
  readonly msg: string;
  readonly remedy?: string;
}

/** What is written from now on. */
function fromNow(): (logs: Struck['logs']) => readonly (readonly Line[])[] {
  const written = new Map(
    cluster.file.processes.map(({ name }) => [name, cluster.log(name).length]),
  );
  const printed = cluster.output.length;
  return (logs) => {
    if (logs === 'terminal') {
      const lines = cluster.output
        .slice(printed)
        .split('\n')
        .filter((line) => line !== '');
      return [lines.map((line) => ({ level: 'warn', msg: line.replace(/^kvstore: /, '') }))];
    }
    return logs.map((name) => {
      const text = cluster.log(name).slice(written.get(name) ?? 0);
      const whole = text.slice(0, text.lastIndexOf('\n') + 1).split('\n');
      return whole.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as Line);
    });
  };
}

function patternOf(line: string): RegExp {
  const text = line.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`);
  return new RegExp(`^${text.replaceAll(/\b(?!SIGKILL|NATS|DATA_DIR)[A-Z]+\b|…/g, '.+')}$`);
}

/** All members take part and have the same data, and the archive of the log has it too. */
async function untilWhole(): Promise<void> {
  await cluster.untilReady();
  await eventually('the leader hears every process', async () => {
    const silent = await cluster.metric(await cluster.leader(), 'kvstore_raft_member_silent');
    return silent === 0;
  });
  const { index } = await cluster.untilEqual();
  await eventually('the log is archived', async () => {
    const leader = await cluster.leader();
    return (await cluster.metric(leader, 'kvstore_event_log_archived_index')) >= index;
  });
}

/** Resolves when one of these logs has the line before any other alarm. */
async function untilTold(
  line: string,
  logs: Struck['logs'],
  written: ReturnType<typeof fromNow>,
): Promise<void> {
  const pattern = patternOf(line);
  const isTold = ({ msg }: Line): boolean => pattern.test(msg);
  const isAlarm = ({ level, msg }: Line): boolean =>
    level !== 'info' && !OTHERS.some((other) => msg.startsWith(other));
  let first: Line | undefined;
  let firsts: readonly (Line | undefined)[] = [];
  const what = (): string =>
    `"${line}" comes first in a log of ${String(logs)}: ${JSON.stringify(firsts)}`;
  await eventually(what, () => {
    firsts = written(logs).map((lines) => lines.find((each) => isTold(each) || isAlarm(each)));
    first = firsts.find((each) => each !== undefined && isTold(each));
    return first !== undefined;
  });
  if (logs !== 'terminal' && first?.level !== 'info') expect(first?.remedy).toBeTruthy();
}

test.each(faultRows)('$fault', async ({ line, strike }) => {
  needsLinux();
  await untilWhole();
  const written = fromNow();
  const { logs, isMeasured, mend } = await strike(cluster);
  try {
    await untilTold(line, logs, written);
    await eventually('a metric tells it', isMeasured);
  } finally {
    await mend?.();
  }
});
