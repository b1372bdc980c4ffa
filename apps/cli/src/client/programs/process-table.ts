/** Lists the live processes of this machine: from procfs on Linux, otherwise from `ps`. */
import { execFileSync } from 'node:child_process';
import { listProc, readProc } from '@kvstore/system';

export interface ProcessRow {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** The start time, which distinguishes the process from a later one with the same pid. */
  readonly start: string;
}

export function processTable(): readonly ProcessRow[] {
  const names = listProc();
  return names?.includes('self') === true ? tableOfProc(names) : tableOfPs();
}

/**
 * Whether the process was started with this variable. Known only on Linux, and only for the user's
 * own processes.
 */
export function hasVariable(pid: number, name: string): boolean {
  return readProcFile(pid, 'environ').includes(`${name}=`);
}

function tableOfProc(names: readonly string[]): readonly ProcessRow[] {
  return names.flatMap((name) => {
    const pid = Number(name);
    if (!Number.isInteger(pid)) return [];
    const stat = readProcFile(pid, 'stat');
    // Skip the pid and the program name. The name is in parentheses, and may itself contain spaces
    // and parentheses.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [state, parent, group] = fields;
    const [threads, start] = [fields[17], fields[19]];
    // The file could not be read.
    if (start === undefined) return [];
    // Skip zombies (state Z), unless they have further threads: a live process also shows as Z once
    // its main thread has ended.
    if (state === 'Z' && threads === '1') return [];
    return { pid, parent: Number(parent), group: Number(group), start };
  });
}

/** Empty when the process has ended, or belongs to another user. */
function readProcFile(pid: number, file: string): string {
  return readProc(`${pid}/${file}`)?.toString('latin1') ?? '';
}

export function tableOfPs(): readonly ProcessRow[] {
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart'].flatMap((name) => ['-o', `${name}=`]);
  const text = execFileSync('/bin/ps', ['-A', ...columns], {
    encoding: 'utf8',
    maxBuffer: 1 << 26,
  });
  return text.split('\n').flatMap((line) => {
    const [pid, parent, group, state, ...start] = line.trim().split(/ +/);
    if (state === undefined || state.startsWith('Z')) return [];
    return {
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      start: start.join(' '),
    };
  });
}
