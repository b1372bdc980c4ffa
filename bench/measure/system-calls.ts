/** System calls of each thread, counted in the kernel by `perf stat`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import type { ByThread, StopCounting } from './threads.ts';

const EVENT = 'raw_syscalls:sys_enter';

/** Returns undefined if `perf` is missing, or this user may not read tracepoints. */
export async function countSystemCalls(pids: readonly number[]): Promise<StopCounting | undefined> {
  // perf counts while its command runs. This command prints a line when it starts, and exits when
  // stdin closes.
  const command = ['sh', '-c', 'echo; read -r line'];
  const options = ['-e', EVENT, '-x', ';', '--per-thread', '-p', pids.join(',')];
  const perf = spawn('perf', ['stat', ...options, '--', ...command]);
  const output = text(perf.stderr);
  const ended = once(perf, 'close').catch(() => undefined);
  const counts = await Promise.race([
    once(perf.stdout, 'data').then(() => true),
    ended.then(() => false),
  ]);
  if (!counts) return undefined;
  return async () => {
    perf.stdin.end('\n');
    return parsePerfStat(await output);
  };
}

/** A line begins with `NAME-TID;COUNT;`. A thread that never ran has no count. */
export function parsePerfStat(output: string): ByThread {
  const lines = output.matchAll(/^[^;\n]*-(\d+);(\d+);/gm);
  return new Map([...lines].map(([, tid, count]) => [Number(tid), Number(count)]));
}
