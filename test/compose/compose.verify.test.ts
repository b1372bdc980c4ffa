/**
 * `docker compose up --build` without Docker: the steps of the Dockerfile, then every service with its command, user,
 * environment, volumes, network names and health check. Needs Linux and root for the namespaces.
 */
import { execFile } from 'node:child_process';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { needsNatsServer, needsRootOnLinux } from '@kvstore/testing';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { needsCompose } from './compose-config.ts';

const run = promisify(execFile);

interface Round {
  readonly exits: Readonly<Record<string, number>>;
}

/** Everything that it starts and mounts ends with it. */
async function isolated(script: string, directory: string, ...namespaces: readonly string[]) {
  const isolation = [...namespaces, '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const program = [
    process.execPath,
    '--conditions=kvstore-source',
    join(import.meta.dirname, script),
  ];
  const { stdout } = await run('unshare', [...isolation, ...program, directory]);
  return stdout;
}

test('a cluster starts, takes a write, and has it after it was down, also with overlays and .env', async () => {
  needsRootOnLinux();
  needsNatsServer();
  needsCompose();
  const directory = temporaryDirectory();
  try {
    await isolated('build.ts', directory.path);
    const manifests = globSync('**/*.*', { cwd: join(directory.path, 'manifests/manifests') });
    expect(new Set(manifests.map((path) => basename(path)))).toEqual(
      new Set(['package.json', 'package-lock.json']),
    );
    const seen = await isolated('up.ts', directory.path, '--net');
    const [first, second, third, fourth, fifth, sixth, alone] = JSON.parse(seen) as [
      Round,
      Round,
      Round,
      Round,
      Round,
      Round,
      number,
    ];
    expect(first).toMatchObject({ before: 404, put: 201, after: 'first' });
    expect(second).toMatchObject({ before: 'first', put: 200, after: 'second' });
    const nats = { tls_required: true, tls_verify: true };
    expect(third).toMatchObject({ before: 'second', after: 'third', nats });
    for (const { exits } of [first, second, third]) {
      const own = Object.entries(exits).filter(([name]) => !name.startsWith('nats-'));
      expect(own.filter(([, code]) => code !== 0)).toEqual([]);
      expect(own).toHaveLength(exits === third.exits ? 10 : 9);
    }
    expect(fourth).toMatchObject({
      before: 'third',
      anonymous: expect.stringMatching(/^HTTP\S+ 401/),
      fromPage: expect.stringMatching(/access-control-allow-origin: http:\/\/localhost:3000/i),
      command: { code: 0, output: 'fourth' },
      exits: { 'gateway-1': 0, 'backup-1': 0 },
      audit: expect.stringContaining('greeting'),
    });
    expect(fifth).toMatchObject({
      before: 'fourth',
      members: expect.stringMatching(/node-2b +voter/),
    });
    expect(sixth).toMatchObject({ byHand: { code: 0, output: 'a new store is founded\n' } });
    expect(alone).toBe(0);
  } finally {
    directory.remove();
  }
}, 1_800_000);
