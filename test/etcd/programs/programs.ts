/** Real programs that use etcd, on loopback and with an environment of their own. */
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { Cluster, type Layout } from '../../support/cluster.ts';
import { Program, type ProgramOptions } from '../../support/program.ts';

export const ETCD = process.env['ETCD_BIN'] ?? 'etcd';
export const ETCDCTL = join(dirname(ETCD), 'etcdctl');

const started: Program[] = [];

/** `test`, or `test.skip` if one of the programs is not installed. */
export function testWith(...programs: readonly string[]): jest.It {
  return spawnSync('which', programs).status === 0 ? test : test.skip;
}

export function startProgram(
  folder: string,
  command: readonly string[],
  options?: ProgramOptions,
): Program {
  const env = { PATH: process.env['PATH'], HOME: folder };
  const program = new Program(command, { cwd: folder, env, killAfterMs: 30_000, ...options });
  started.push(program);
  return program;
}

/** Call it in `afterEach`. */
export async function stopPrograms(): Promise<void> {
  await Promise.all(started.splice(0).flatMap((program) => [program.stop(), program.ended]));
}

export function startCluster(folder: string, layout: Layout): Promise<Cluster> {
  return Cluster.start({ dataDir: join(folder, 'cluster'), layout, args: ['--etcd-port', '0'] });
}
