/**
 * A memory cgroup for one test, below the one that the test runs in, or next to it if cgroup v2
 * requires that. Needs root on Linux. Swap is off, so that a process that needs more than the limit
 * is killed.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const ROOT = '/sys/fs/cgroup';

export class MemoryCgroup {
  readonly #path: string;

  private constructor(path: string) {
    this.#path = path;
  }

  /** Returns undefined if this machine or user cannot create a cgroup. */
  static create(limitBytes: number): MemoryCgroup | undefined {
    for (const parent of parents()) {
      const path = join(parent, `kvstore-test-${process.pid}-${randomUUID()}`);
      try {
        mkdirSync(path);
      } catch {
        continue;
      }
      try {
        limit(path, limitBytes);
        return new MemoryCgroup(path);
      } catch {
        rmdirSync(path);
      }
    }
    return undefined;
  }

  /** A command prefix that joins the cgroup, and then executes the command that follows. */
  get launcher(): readonly [string, ...string[]] {
    return ['sh', '-c', `echo $$ > '${this.#path}/cgroup.procs' && exec "$@"`, 'sh'];
  }

  /** Moves a running process into the group. The memory that it has already does not count. */
  add(pid: number): void {
    writeFileSync(join(this.#path, 'cgroup.procs'), String(pid));
  }

  has(pid: number): boolean {
    return readFileSync(join(this.#path, 'cgroup.procs'), 'utf8').split('\n').includes(String(pid));
  }

  /** Resolves when every process in the cgroup has exited and the cgroup is removed. */
  async remove(): Promise<void> {
    while (existsSync(this.#path)) {
      if (readFileSync(join(this.#path, 'cgroup.procs'), 'utf8') === '') rmdirSync(this.#path);
      else await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }
}

function parents(): readonly string[] {
  if (!existsSync('/proc/self/cgroup')) return [];
  const lines = readFileSync('/proc/self/cgroup', 'utf8').trim().split('\n');
  const own = (controller: string): string | undefined =>
    lines.map((line) => line.split(':')).find(([, names]) => names === controller)?.[2];
  const first = own('memory');
  if (first !== undefined) return [join(ROOT, 'memory', first)];
  const second = join(ROOT, own('') ?? '/');
  return second === ROOT ? [second] : [second, dirname(second)];
}

/** Throws where the group has no memory controller. */
function limit(path: string, bytes: number): void {
  const isFirst = existsSync(join(path, 'memory.limit_in_bytes'));
  const files = isFirst
    ? ['memory.limit_in_bytes', 'memory.memsw.limit_in_bytes']
    : ['memory.max', 'memory.swap.max'];
  for (const [at, file] of files.entries()) {
    // A kernel without accounting of swap has no second file.
    if (at === 1 && !existsSync(join(path, file))) continue;
    writeFileSync(join(path, file), String(!isFirst && at === 1 ? 0 : bytes));
  }
}
