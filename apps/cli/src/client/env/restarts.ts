/**
 * Runs a program, and restarts it when its variables change.
 *
 * Invariants
 *   1. The program and all its descendants have ended before it starts again.
 *   2. Each start has the newest valid variables, so a burst of revisions queues no restarts.
 *   3. After a signal to stop, the program is never started again.
 *
 * A program that exits by itself is not restarted: that is the job of a service manager.
 */
import type { Config } from '@kvstore/client';
import { notice } from '../../terminal.ts';
import { TERMINATING } from '../programs/exit-on-signals.ts';
import { runProgram } from '../programs/run-program.ts';
import type { Variables } from './variables.ts';

/** Gives a program time to install its signal handlers, and bounds the rate of restarts. */
const RUN_MS_MIN = 1_000;
const LISTED_NAMES_MAX = 10;

type Outcome = { readonly kind: 'restart' } | { readonly kind: 'exit'; readonly exitCode: number };

/** Returns the exit code of the program's last run. */
export async function runWithRestarts(
  program: readonly string[],
  config: Config<Variables>,
  graceMs: number,
): Promise<number> {
  for (;;) {
    const outcome = await runUntilChange(program, config, graceMs);
    if (outcome.kind === 'exit') return outcome.exitCode;
  }
}

async function runUntilChange(
  program: readonly string[],
  config: Config<Variables>,
  graceMs: number,
): Promise<Outcome> {
  const env = config.value;
  const restart = new AbortController();
  let stopSignal: NodeJS.Signals | undefined;
  const restartIfChanged = (variables: Variables): void => {
    const names = changedNames(env, variables);
    if (names.length === 0 || restart.signal.aborted) return;
    const change = `${listOf(names)} changed by revision ${config.revision}`;
    if (stopSignal !== undefined)
      return notice(`${change}, but ${program[0]} got ${stopSignal}, and is not restarted`);
    notice(`${change}: restarting ${program[0]}`);
    restart.abort();
  };
  let unsubscribe: (() => void) | undefined;
  const timer = setTimeout(() => (unsubscribe = config.subscribe(restartIfChanged)), RUN_MS_MIN);
  try {
    const { exitCode } = await runProgram(program, {
      env,
      guard: { stop: restart.signal, graceMs },
      onSignal(signal) {
        // Many servers reload on SIGHUP, and keep running.
        if (TERMINATING.includes(signal) && signal !== 'SIGHUP') stopSignal = signal;
      },
    });
    const isRestart = restart.signal.aborted && stopSignal === undefined;
    return isRestart ? { kind: 'restart' } : { kind: 'exit', exitCode };
  } finally {
    clearTimeout(timer);
    unsubscribe?.();
  }
}

function changedNames(before: Variables, after: Variables): readonly string[] {
  return Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
}

/** Values are never printed, because they may be secrets. */
function listOf(names: readonly string[]): string {
  const more = names.length - LISTED_NAMES_MAX;
  return names.slice(0, LISTED_NAMES_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
