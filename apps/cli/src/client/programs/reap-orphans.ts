/**
 * Process 1 inherits each process whose parent has exited, and must wait for it, or it stays a
 * zombie. Node.js waits only for the children that it has started, so this calls the C library.
 */
import type { ChildProcess } from 'node:child_process';
import diagnostics from 'node:diagnostics_channel';

// The values of <sys/wait.h> and <signal.h> on 64-bit Linux.
const P_ALL = 0;
const WNOHANG = 1;
const WEXITED = 4;
const WNOWAIT = 0x100_0000;
const SIGINFO_BYTES = 128;
const SI_PID_OFFSET = 16;

/** Call this before the first child process is started. */
export function reapOrphans(): void {
  const { waitid, waitpid } = loadFfi().dlopen(null, {
    waitid: { arguments: ['i32', 'u32', 'pointer', 'i32'], return: 'i32' },
    waitpid: { arguments: ['i32', 'pointer', 'i32'], return: 'i32' },
  }).functions;
  /** Node.js would never report the exit of one of these if it were reaped here. */
  const ownChildren = new Set<ChildProcess>();
  /** The pid of a child that has exited, or 0. It is not reaped yet. */
  const nextZombie = (): number => {
    const info = Buffer.alloc(SIGINFO_BYTES);
    waitid(P_ALL, 0, info, WEXITED | WNOHANG | WNOWAIT);
    return info.readInt32LE(SI_PID_OFFSET);
  };
  const reap = (): void => {
    for (let pid = nextZombie(); pid !== 0; pid = nextZombie()) {
      if (ownChildren.values().some((child) => child.pid === pid)) return;
      waitpid(pid, null, WNOHANG);
    }
  };
  diagnostics.subscribe('child_process', (message) => {
    const { process: child } = message as { readonly process: ChildProcess };
    ownChildren.add(child);
    child.once('exit', () => {
      ownChildren.delete(child);
      reap();
    });
  });
  process.on('SIGCHLD', reap);
}

/** Loads the module without its warning, which would mix with the output of the program. */
function loadFfi() {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => undefined;
  const ffi = process.getBuiltinModule('node:ffi');
  process.emitWarning = emitWarning;
  return ffi;
}
