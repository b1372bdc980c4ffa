/** Renders the chart without a cluster. */
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../support/member.ts';

export const CHART = join(root, 'deploy/helm/kvstore');

export const hasHelm = spawnSync('which', ['helm']).status === 0;

/** Rejects with Helm's message. */
export async function render(
  values: object = {},
  release = 'kvstore',
  namespace = 'default',
  ...flags: readonly string[]
): Promise<string> {
  const words = ['template', release, CHART, `--namespace=${namespace}`, '--values=-', ...flags];
  const running = promisify(execFile)('helm', words);
  running.child.stdin?.on('error', () => undefined).end(JSON.stringify(values));
  return (await running).stdout;
}
