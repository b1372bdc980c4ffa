/**
 * A memory cgroup for one test, below the one that the test runs in, or next to it if cgroup v2
 * requires that. Needs root on Linux. Swap is off, so that a process that needs more than the limit
 * is killed. The group may also limit CPU time, which under cgroup v1 takes a second directory.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

const ROOT = '/sys/fs/cgroup';
const CPU_PERIOD_US = 100_000;

export class MemoryCgroup {
  readonly #path: string;
  #cpuPath: string | undefined;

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

  /** Call it before a process joins. Returns false if the kernel offers no CPU controller. */
  limitCores(cores: number): boolean {
    const quota = Math.round(cores * CPU_PERIOD_US);
    if (existsSync(join(this.#path, 'cpu.max'))) {
      writeFileSync(join(this.#path, 'cpu.max'), `${quota} ${CPU_PERIOD_US}`);
      return true;
    }
    const own = ownCgroup('cpu');
    if (own === undefined || !existsSync(join(ROOT, 'cpu', own, 'cpu.cfs_quota_us'))) return false;
    this.#cpuPath = join(ROOT, 'cpu', own, basename(this.#path));
    mkdirSync(this.#cpuPath);
    writeFileSync(join(this.#cpuPath, 'cpu.cfs_period_us'), String(CPU_PERIOD_US));
    writeFileSync(join(this.#cpuPath, 'cpu.cfs_quota_us'), String(quota));
    return true;
  }

  /** A command prefix that joins the cgroup, and then executes the command that follows. */
  get launcher(): readonly [string, ...string[]] {
    const joins = this.#paths.map((path) => `echo $$ > '${path}/cgroup.procs'`);
    return ['sh', '-c', `${joins.join(' && ')} && exec "$@"`, 'sh'];
  }

  /** Moves a running process into the group. The memory that it has already does not count. */
  add(pid: number): void {
    for (const path of this.#paths) writeFileSync(join(path, 'cgroup.procs'), String(pid));
  }

  has(pid: number): boolean {
    return readFileSync(join(this.#path, 'cgroup.procs'), 'utf8').split('\n').includes(String(pid));
  }

  /** Resolves when every process in the cgroup has exited and the cgroup is removed. */
  async remove(): Promise<void> {
    for (const path of this.#paths) {
      while (existsSync(path)) {
        if (readFileSync(join(path, 'cgroup.procs'), 'utf8') === '') rmdirSync(path);
        else await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
  }

  get #paths(): readonly string[] {
    return this.#cpuPath === undefined ? [this.#path] : [this.#path, this.#cpuPath];
  }
}

/** This process's cgroup under a controller of v1, or for the empty name under v2. */
function ownCgroup(controller: string): string | undefined {
  const lines = readFileSync('/proc/self/cgroup', 'utf8').trim().split('\n');
  return lines
    .map((line) => line.split(':'))
    .find(([, names]) => names?.split(',').includes(controller))?.[2];
}

function parents(): readonly string[] {
  if (!existsSync('/proc/self/cgroup')) return [];
  const first = ownCgroup('memory');
  if (first !== undefined) return [join(ROOT, 'memory', first)];
  const second = join(ROOT, ownCgroup('') ?? '/');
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
