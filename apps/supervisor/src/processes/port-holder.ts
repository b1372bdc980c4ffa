/**
 * Asks the kernel whether a child of the supervisor is the program that listens on a TCP port.
 *
 * The ports are checked before the children are spawned, so another program can still take one. An
 * answer on the port does not tell who gave it. Neither does a store id: a new cluster has none, and
 * a copy of a data directory has the same one.
 */
import { listProc, readProc } from '@kvstore/system';

/** Who listens on a child's port: the child, another program, or nothing. */
export type PortHolder = 'own' | 'other' | 'none';

/** `pid` leads the child's process group, and is undefined if the child is not running. */
export type PortHolderLookup = (port: number, pid: number | undefined) => PortHolder | undefined;

const LISTEN_STATE = '0A';

/**
 * Reads the listening sockets once, and returns a lookup in them. The lookup returns undefined if
 * the system does not tell, as on macOS or before Linux 5.14.
 */
export function readPortHolders(): PortHolderLookup {
  const sockets = ['net/tcp', 'net/tcp6'].flatMap(
    (table) => readProc(table)?.toString().trim().split('\n').slice(1) ?? [],
  );
  // A procfs of another pid namespace describes other processes under the children's pids.
  const hasOwnPids = readProc('self/stat')?.toString().startsWith(`${process.pid} `) === true;
  if (sockets.length === 0 || !hasOwnPids) return () => undefined;
  const listeners = sockets
    .filter((line) => line.includes(` ${LISTEN_STATE} `))
    .map((line) => {
      const { 1: address = '', 9: inode = '' } = line.trim().split(/\s+/);
      return { port: Number.parseInt(address.slice(-4), 16), inode };
    });
  return (port, pid) => {
    // There can be several, on different addresses.
    const inodes = listeners.filter((each) => each.port === port).map(({ inode }) => inode);
    if (inodes.length === 0) return 'none';
    if (pid === undefined) return 'other';
    for (const member of processGroup(pid)) {
      const isHolder = holdsAny(member, inodes);
      if (isHolder === undefined) return undefined;
      if (isHolder) return 'own';
    }
    return 'other';
  };
}

/** Yields the leader, then the rest of its group, because a wrapper script may fork the server. */
function* processGroup(leader: number): Generator<number> {
  yield leader;
  for (const pid of listProc()?.map(Number) ?? []) {
    if (Number.isNaN(pid) || pid === leader) continue;
    // The group is the third field after the program's name, which is in parentheses.
    const stat = readProc(`${pid}/stat`)?.toString() ?? '';
    if (stat.slice(stat.lastIndexOf(')') + 2).split(' ')[2] === String(leader)) yield pid;
  }
}

/** Whether the process has one of the inodes open. Undefined if its descriptors are hidden. */
function holdsAny(pid: number, inodes: readonly string[]): boolean | undefined {
  let isVisible = false;
  for (const descriptor of listProc(`${pid}/fdinfo`) ?? []) {
    const info = readProc(`${pid}/fdinfo/${descriptor}`)?.toString() ?? '';
    const inode = /^ino:\s+(\d+)$/m.exec(info)?.[1];
    if (inode === undefined) continue;
    if (inodes.includes(inode)) return true;
    isVisible = true;
  }
  // A process that is exiting shows no descriptors either, but has an empty command line.
  return isVisible || readProc(`${pid}/cmdline`)?.length === 0 ? false : undefined;
}
