/**
 * Runs a child program with the same terminal, signals and exit code as if it had been started
 * directly. The program stays in our process group, so terminal signals reach it directly. Signals
 * that are sent only to this process are forwarded. Most kinds of signal can arrive either way, so
 * this is decided each time one arrives.
 *
 * With the option `guard`, this process also tracks the descendants of the program, and can
 * terminate them all.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { crash } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import { TERMINATING } from './exit-on-signals.ts';
import { GroupSignals } from './group-signals.ts';
import { processTable } from './process-table.ts';
import { ProcessTree } from './process-tree.ts';

/**
 * Job-control signals, such as Ctrl-Z. When the terminal sends one, this process must suspend
 * itself too, or the user's shell would not get control back.
 */
const SUSPENDING: readonly NodeJS.Signals[] = ['SIGTSTP', 'SIGTTIN', 'SIGTTOU'];
/** All catchable signals, except those about this process's own children, pipes and faults. */
const CAUGHT: readonly NodeJS.Signals[] = (
  [
    ...TERMINATING,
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

export interface ProgramExit {
  readonly exitCode: number;
  /** Whether this process received one of the `TERMINATING` signals while the program ran. */
  readonly wasAskedToExit: boolean;
}

export interface RunOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The program's standard input. Inherited from this process by default. */
  readonly input?: Uint8Array;
  /**
   * `kvstore lock` aborts `stop` when it loses its lock, and `env --watch` for a restart. The program
   * and all its descendants are then terminated: SIGTERM, then SIGKILL after `graceMs`. Remaining
   * descendants are also terminated if the program exits after a signal. After a normal exit they
   * keep running.
   */
  readonly guard?: { readonly stop: AbortSignal; readonly graceMs: number };
  /** Called with each signal that this process receives for the program. */
  readonly onSignal?: (signal: NodeJS.Signals) => void;
}

export async function runProgram(
  [command = '', ...args]: readonly string[],
  { env, input, guard, onSignal }: RunOptions,
): Promise<ProgramExit> {
  // Tells whether a signal was sent to the whole process group.
  const groupSignals = await GroupSignals.monitor();
  let child: ChildProcess | undefined;
  // The program and its descendants are tracked only if there is a `guard`.
  const tree = guard && new ProcessTree(() => pidWhileRunning(child));
  let wasAskedToExit = false;
  let hasGroupGotTerm = false;
  let forwarding: Promise<void> | undefined;
  const forward = async (signal: NodeJS.Signals): Promise<void> => {
    wasAskedToExit ||= TERMINATING.includes(signal);
    onSignal?.(signal);
    // Record the descendants now, because the signal may end the parents through which they are
    // found.
    tree?.scan();
    const wasSentToGroup = await groupSignals.wasSentToGroup(signal);
    hasGroupGotTerm ||= wasSentToGroup && signal === 'SIGTERM';
    // A signal that was sent to our whole process group, such as Ctrl-C, has already reached the
    // program, unless the program has left the group. Do not deliver it twice.
    const hasReachedProgram = wasSentToGroup && isInOurGroup(child?.pid);
    if (!hasReachedProgram) child?.kill(signal);
    if (wasSentToGroup && SUSPENDING.includes(signal)) suspendThisProcess(signal, listener);
  };
  const listener = (signal: NodeJS.Signals): void => {
    forwarding = forward(signal).catch(crash);
  };
  let termination: Promise<void> | undefined;
  // Starts terminating the program and its descendants, at most once. Does nothing without a
  // `guard`.
  const terminateTree = (): void => {
    if (guard === undefined || tree === undefined) return;
    termination ??= tree.terminate(guard.graceMs, (pid) => hasGroupGotTerm && isInOurGroup(pid));
    termination.catch(crash);
  };
  // Listen before spawning, or a signal that arrives during startup would terminate only this
  // process.
  for (const signal of CAUGHT) process.on(signal, listener);
  try {
    const exited = new Promise<readonly [number | null, NodeJS.Signals | null]>(
      (resolve, reject) => {
        child = spawn(command, args, {
          env: environmentOf(env, tree),
          stdio: [input === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit'],
        });
        // Once the child is running, an error only means that a signal could not be sent.
        child.on('error', (error) => {
          if (child?.pid === undefined) reject(error);
        });
        child.once('exit', (code, signal) => resolve([code, signal]));
        // Ignore write errors, because the program need not read its input.
        child.stdin?.on('error', () => undefined).end(input);
      },
    );
    guard?.stop.addEventListener('abort', terminateTree);
    if (guard?.stop.aborted === true) terminateTree();
    const [code, signal] = await exited.catch((error: unknown) => {
      throw spawnError(command, error as NodeJS.ErrnoException);
    });
    const exitCode = code ?? ExitCode.signal + constants.signals[signal as NodeJS.Signals];
    await forwarding;
    if (wasAskedToExit || signal !== null) terminateTree();
    await termination;
    return { exitCode, wasAskedToExit };
  } finally {
    guard?.stop.removeEventListener('abort', terminateTree);
    for (const signal of CAUGHT) process.off(signal, listener);
  }
}

/** Suspends this process with `signal`, which `listener` would otherwise catch. */
function suspendThisProcess(
  signal: NodeJS.Signals,
  listener: (signal: NodeJS.Signals) => void,
): void {
  // The listener is gone if the program has exited since the signal arrived.
  if (!process.listeners(signal).includes(listener)) return;
  // Without a listener, the signal has its default action, which suspends the process. `kill`
  // returns once the process is continued.
  process.off(signal, listener);
  process.kill(process.pid, signal);
  process.on(signal, listener);
}

function environmentOf(env: RunOptions['env'], tree: ProcessTree | undefined): NodeJS.ProcessEnv {
  return {
    ...process.env,
    // This variable is internal to the `kvstore` launcher, so the program must not inherit it.
    KV_SHELL: undefined,
    ...env,
    // All descendants inherit the marker, so they can be found even after their parent has exited.
    ...(tree && { [tree.markerVariable]: '1' }),
  };
}

/** A program may leave our process group, as `timeout` does. */
function isInOurGroup(pid: number | undefined): boolean {
  const table = processTable();
  const [ownGroup, programGroup] = [process.pid, pid].map(
    (id) => table.find((row) => row.pid === id)?.group,
  );
  return ownGroup === programGroup;
}

function pidWhileRunning(child: ChildProcess | undefined): number | undefined {
  if (child === undefined) return undefined;
  return child.exitCode === null && child.signalCode === null ? child.pid : undefined;
}

export function spawnError(
  command: string,
  { code, message }: NodeJS.ErrnoException,
): CommandError {
  if (code === 'ENOENT') {
    return new CommandError(`there is no program ${command}`, ExitCode.noProgram);
  }
  const reason =
    code === 'E2BIG' ? 'its arguments and variables together are too large' : (code ?? message);
  return new CommandError(`cannot start ${command}: ${reason}`, ExitCode.notExecutable);
}
