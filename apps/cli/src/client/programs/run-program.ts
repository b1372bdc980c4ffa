/**
 * A program that a command starts: it has the terminal, its signals and its exit code, as if it had been started without the
 * command. It stays in our process group, so a signal of the terminal reaches it by itself; every other one is passed on.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { crash } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import { GroupSignals } from './group-signals.ts';
import { processTable } from './process-table.ts';
import { ProcessTree } from './process-tree.ts';

/** They also ask this process to exit. */
const ENDING: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'];
/** From the terminal they suspend this process, too: a shell waits for that. */
const SUSPENDING: readonly NodeJS.Signals[] = ['SIGTSTP', 'SIGTTIN', 'SIGTTOU'];
/** All but those that cannot be caught, and those that concern this process: its children, pipes and faults. */
const FORWARDED: readonly NodeJS.Signals[] = (
  [
    ...ENDING,
    ...SUSPENDING,
    'SIGUSR1',
    'SIGUSR2',
    'SIGALRM',
    'SIGVTALRM',
    'SIGPROF',
    'SIGABRT',
    'SIGCONT',
    'SIGWINCH',
    'SIGURG',
    'SIGIO',
    'SIGPWR',
    'SIGXCPU',
    'SIGXFSZ',
    'SIGSTKFLT',
    'SIGSYS',
    'SIGTRAP',
    'SIGINFO',
  ] as const
).filter((signal) => signal in constants.signals);

export interface Ended {
  readonly exitCode: number;
  /** It was asked to exit, and so was this process. */
  readonly isStopped: boolean;
}

export interface RunOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** What it reads; else it has the standard input of this process. */
  readonly input?: Uint8Array;
  /**
   * With it, the program and all its descendants are ended when `lost` aborts: SIGTERM, and SIGKILL after `graceMs`. So are the
   * descendants that are left when it ends after a signal. Those that it leaves at a normal exit run on.
   */
  readonly guard?: { readonly lost: AbortSignal; readonly graceMs: number };
}

export async function runProgram(
  [command = '', ...words]: readonly string[],
  { env, input, guard }: RunOptions,
): Promise<Ended> {
  const groupSignals = await GroupSignals.monitor();
  let child: ChildProcess | undefined;
  const tree =
    guard &&
    new ProcessTree(() =>
      (child?.exitCode ?? child?.signalCode) === null ? child?.pid : undefined,
    );
  let isStopped = false;
  const forward = async (signal: NodeJS.Signals): Promise<void> => {
    isStopped ||= ENDING.includes(signal);
    tree?.scan();
    const isOfGroup = (await groupSignals?.includes(signal)) === true;
    if (!isOfGroup || !isInOurGroup(child?.pid)) child?.kill(signal);
    if (!isOfGroup || !SUSPENDING.includes(signal)) return;
    if (!process.listeners(signal).includes(listener)) return;
    // Without a listener the signal does what it does by default. This returns when the process is continued.
    process.off(signal, listener).kill(process.pid, signal);
    process.on(signal, listener);
  };
  const listener = (signal: NodeJS.Signals): void => void forward(signal).catch(crash);
  let ending: Promise<void> | undefined;
  const endTree = (): void => void (ending ??= guard && tree?.end(guard.graceMs))?.catch(crash);
  // Why first: a signal that comes while the program starts would end this process alone.
  for (const signal of FORWARDED) process.on(signal, listener);
  try {
    const exited = new Promise<readonly [number | null, NodeJS.Signals | null]>(
      (resolve, reject) => {
        child = spawn(command, words, {
          // KV_SHELL is from the launcher, for this process alone.
          env: {
            ...process.env,
            KV_SHELL: undefined,
            ...env,
            ...(tree && { [tree.variable]: '1' }),
          },
          stdio: [input === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit'],
        });
        // Once it runs, an error is a signal that could not be sent.
        child.on('error', (error) => child?.pid === undefined && reject(error));
        child.once('exit', (code, signal) => resolve([code, signal]));
        // It need not read all of it, or anything.
        child.stdin?.on('error', () => undefined).end(input);
      },
    );
    guard?.lost.addEventListener('abort', endTree);
    if (guard?.lost.aborted === true) endTree();
    const [code, signal] = await exited.catch((error: unknown) => {
      throw notStarted(command, error as NodeJS.ErrnoException);
    });
    const exitCode = code ?? ExitCode.signal + constants.signals[signal as NodeJS.Signals];
    if (isStopped || signal !== null) endTree();
    await ending;
    return { exitCode, isStopped };
  } finally {
    guard?.lost.removeEventListener('abort', endTree);
    for (const signal of FORWARDED) process.off(signal, listener);
  }
}

/** A program may leave it, as `timeout` does. */
function isInOurGroup(pid: number | undefined): boolean {
  const table = processTable();
  const [own, other] = [process.pid, pid].map((id) => table.find((row) => row.pid === id)?.group);
  return own === other;
}

function notStarted(command: string, { code, message }: NodeJS.ErrnoException): CommandError {
  if (code === 'ENOENT') {
    return new CommandError(`there is no program ${command}`, ExitCode.noProgram);
  }
  const reason =
    code === 'E2BIG' ? 'its arguments and variables together are too large' : (code ?? message);
  return new CommandError(`cannot start ${command}: ${reason}`, ExitCode.notExecutable);
}
