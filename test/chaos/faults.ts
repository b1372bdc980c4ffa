/**
 * How processes are hit, with real signals, and brought back: when `inject` resolves, or rejects,
 * everything that it hit has been let go on or started again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import type { Fault, Target } from './fault.ts';
import { ask, membersChanged, replaced, transferred } from './member-faults.ts';
import { silenced, stalled } from './node-faults.ts';

/** How long what is killed stays dead after every client was served without it. */
const DEAD_MS = 700;
/** Between two leaders that are killed while members change. */
const KILL_PAUSE_MS = 1_500;
const STORM_PAUSE_MS_MAX = 1_500;
const STORM_DEAD_MS_MAX = 500;
const STORM_STOPPED_MS_MAX = 1_500;

export async function inject(fault: Fault, target: Target): Promise<void> {
  const { victims } = target;
  switch (fault.kind) {
    case 'kill':
      return killed(target, victims, async () => {
        if (fault.restart === 'at-once') return;
        await target.untilServed();
        await sleep(DEAD_MS);
      });
    case 'stop':
      return stopped(target, victims, fault.forMs);
    case 'kill-leaders':
      for (let time = 0, term = 0; time < fault.times; time++) {
        const leader = await leaderAfter(target, term);
        term = leader.term;
        await killed(target, [leader.name], () => Promise.resolve());
      }
      return;
    case 'storm':
      return storm(target, fault.forMs);
    case 'transfer':
      return transferred(target);
    case 'membership':
      return fault.leadersKilled ? membersChangedUnderKills(target) : membersChanged(target);
    case 'replace':
      return replaced(target);
    case 'silence':
      return silenced(target, fault);
    case 'stalls':
      return stalled(target, fault);
    default:
      return fault satisfies never;
  }
}

/** The leader is killed and started again, all the while. */
async function membersChangedUnderKills(target: Target): Promise<void> {
  let isOver = false;
  const change = membersChanged(target).finally(() => (isOver = true));
  const kills = (async () => {
    for (let term = 0; !isOver; await sleep(KILL_PAUSE_MS)) {
      const leader = await leaderAfter(target, term);
      term = leader.term;
      const { node } = target.cluster.member(leader.name);
      await killed(target, [leader.name], () => Promise.resolve()).catch((error: unknown) => {
        // It was removed meanwhile.
        if (target.cluster.processesOf('consensus').includes(leader.name)) throw error;
      });
      // Why: two dead ones may leave no majority, and then no member could come or go.
      await eventually(`${node} is back, or no member`, async () => {
        const members = (await target.cluster.status()).groups[0]?.members ?? [];
        const isDead = members.some((each) => each.node === node && each.raft_state === null);
        return members.length > 0 && !isDead;
      });
    }
  })();
  await Promise.all([change, kills]);
}

/** Why by term: for an election timeout the others still name the leader that was killed. */
async function leaderAfter(
  { cluster }: Target,
  term: number,
): Promise<{ readonly name: string; readonly term: number }> {
  let found = { name: '', term: 0 };
  await eventually('a leader of a newer term', async () => {
    const [group] = (await cluster.status()).groups;
    const member = cluster.file.processes.find(
      ({ app, node }) => (app === 'consensus' || app === 'node') && node === group?.leader,
    );
    found = { name: member?.name ?? '', term: group?.term ?? 0 };
    return found.name !== '' && found.term > term;
  });
  return found;
}

/** Several faults at a time, but only one of each process. */
async function storm(target: Target, forMs: number): Promise<void> {
  const random = new SeededRandom(target.seed);
  const hit = new Map<string, Promise<void>>();
  const end = performance.now() + forMs;
  while (performance.now() < end) {
    const name = target.victims[random.below(target.victims.length)] as string;
    const kills = random.below(2) === 0;
    const lasts = random.below(kills ? STORM_DEAD_MS_MAX : STORM_STOPPED_MS_MAX);
    const pause = random.below(STORM_PAUSE_MS_MAX);
    if (!hit.has(name)) {
      const fault = kills
        ? killed(target, [name], () => sleep(lasts))
        : stopped(target, [name], lasts);
      hit.set(
        name,
        fault.finally(() => hit.delete(name)),
      );
    }
    await sleep(pause);
  }
  await Promise.all(hit.values());
}

async function stopped(
  { cluster, note }: Target,
  names: readonly string[],
  forMs: number,
): Promise<void> {
  const pids = names.map((name) => cluster.member(name).pid);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  note('SIGSTOP', names);
  try {
    await sleep(forMs);
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
    note('SIGCONT', names);
  }
}

async function killed(
  { cluster, note }: Target,
  names: readonly string[],
  whileDead: () => Promise<void>,
): Promise<void> {
  note('SIGKILL', names);
  await cluster.kill(...names);
  try {
    await whileDead();
  } finally {
    for (const name of names) await ask(cluster, { kind: 'start', name });
    note('started', names);
  }
}
