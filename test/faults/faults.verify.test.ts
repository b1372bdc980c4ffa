/**
 * Injects every fault of docs/reference/faults.md into a real cluster, and checks the log line,
 * the metric and the problem that the page names.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, needsLinux } from '@kvstore/testing';
import { faults } from './catalogue.ts';
import { type Fault, type Target, targetOf, withFault } from './fault.ts';
import { groupedBySetup, SharedSite } from './shared-site.ts';
import type { Setup } from './site.ts';
import { gatewayOf, printedProblems } from '../signals/signals.ts';
import { kvstore } from '../support/command-line.ts';
import { type Cluster, killLeftoverClusters } from '../support/cluster.ts';

/**
 * Log lines to ignore: those caused by a busy machine, and those that continue for seconds after an
 * earlier fault.
 */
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

/** Problems that a busy machine or its full disk may cause, with or without a fault. */
const PROBLEMS_OF_MACHINE = ['request-capacity', 'disk-capacity'];

const setupOf = ({ needs }: Fault): Setup => ({ flags: ['--nats', '3'], needs });
const rows = groupedBySetup(faults, setupOf).flatMap((fault) =>
  fault.symptom === undefined ? [] : { ...fault.symptom, fault },
);
const shared = new SharedSite();

afterAll(async () => {
  await shared.stop();
  await killLeftoverClusters();
});

/** Names of processes, or the terminal of `npm run cluster`. */
type Logs = readonly string[] | 'terminal';

interface Line {
  readonly level: string;
  readonly msg: string;
  readonly remedy?: string;
}

/** Returns a function that reads the log lines written from now on. */
function fromNow(cluster: Cluster): (logs: Logs) => readonly (readonly Line[])[] {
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

/** Waits until all members take part and have the same data, and the archive of the log has it too. */
async function untilWhole(cluster: Cluster): Promise<void> {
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
  logs: Logs,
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

/** Waits until the command prints the status's problems, and `accepts` their codes. */
async function untilProblems(
  target: Target,
  what: string,
  accepts: (codes: readonly string[]) => boolean,
): Promise<void> {
  let seen: unknown;
  await eventually(
    () => `${what}: ${String(seen)}`,
    async () => {
      const lines = await printedProblems(target, kvstore(gatewayOf(target), 'status')).catch(
        (error: unknown) => void (seen = error),
      );
      if (lines === undefined) return false;
      seen = lines.join('\n');
      return accepts(lines.map((line) => /\[(.+?)\]/.exec(line)![1]!));
    },
  );
}

test.each(rows)('$title', async (row) => {
  const { fault, log, line, metric, problem, repairAfterMs, turns = 1 } = row;
  needsLinux();
  const site = await shared.with(setupOf(fault));
  await untilWhole(site.cluster);
  const target = await targetOf(fault, site);
  const logs = log.writers === 'terminal' ? log.writers : await log.writers(target);
  const isMeasured = await metric.observe(target);
  const written = fromNow(site.cluster);
  const untilSeen = async (): Promise<void> => {
    await untilTold(line, logs, written);
    await eventually(`the metric shows it: ${metric.title}`, isMeasured);
    await untilProblems(target, `the command prints ${problem ?? 'the list'}`, (codes) =>
      problem === undefined ? true : codes.includes(problem),
    );
  };
  try {
    for (let turn = 1; turn < turns; turn++) {
      await withFault(fault.inject, await targetOf(fault, site, { turn }));
    }
    if (repairAfterMs === undefined) {
      await withFault(fault.inject, target, untilSeen);
    } else {
      await withFault(fault.inject, target, () => sleep(repairAfterMs));
      await untilSeen();
    }
    await untilProblems(target, 'no problem is left', (codes) =>
      codes.every((code) => PROBLEMS_OF_MACHINE.includes(code)),
    );
  } finally {
    if (fault.spoilsCluster === true) await shared.stop();
  }
});
