/**
 * Runs the real `docker-compose config` on our files, which validates, merges and interpolates them
 * without an engine.
 */
import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@kvstore/testing';
import { directoriesOf, findExecutable } from '../../apps/supervisor/src/processes/executables.ts';

interface Port {
  readonly host_ip: string;
  readonly published: string;
  readonly target: number;
}

interface ResolvedService {
  readonly image: string;
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly Port[];
}

interface ComposeConfig {
  /** Only the services that `up` starts. */
  readonly services: Readonly<Record<string, ResolvedService>>;
}

const root = join(import.meta.dirname, '../..');
const PATH = process.env['PATH'];

export const OVERLAYS = ['tls', 'encryption', 'audit'].map((name) => `docker-compose.${name}.yml`);

export function needsCompose(): void {
  needs(findExecutable('docker-compose', directoriesOf(PATH)) !== undefined, 'docker-compose');
}

/** Tests work in a copy, so that a developer's own `.env` and override file do not count. */
export function copyProject(directory: string): void {
  const paths = ['docker-compose.yml', ...OVERLAYS, 'deploy/compose', 'deploy/nats'];
  for (const path of paths) cpSync(join(root, path), join(directory, path), { recursive: true });
}

/** `shell` has the exported variables. Throws on an error or a warning of Compose. */
export function composeConfig(
  directory: string,
  shell: Readonly<Record<string, string>> = {},
): ComposeConfig {
  const { status, stdout, stderr } = spawnSync('docker-compose', ['config', '--format', 'json'], {
    cwd: directory,
    env: { PATH, HOME: directory, ...shell },
    encoding: 'utf8',
  });
  if (status !== 0 || stderr !== '') throw new Error(`docker-compose config: ${stderr}`);
  // Compose prints `$` as `$$`, and an unset variable as null.
  const text = stdout.replaceAll('$$', '$');
  return JSON.parse(text, (_key, value: unknown) => value ?? undefined) as ComposeConfig;
}
