/**
 * Every command of docs/reference/operating.md, word for word and in its order. Only the ports are
 * replaced, by free ones.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ClusterFile } from '../../support/cluster.ts';
import { root } from '../../support/member.ts';
import { OFFLINE_AWS } from '../../support/offline-aws.ts';
import { Program } from '../../support/program.ts';
import { blocksOf } from '../../support/quick-start.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();

test('the first half hour', async () => {
  const cwd = directory.path;
  const [start, ...steps] = blocksOf(
    readFileSync(join(root, 'docs/reference/operating.md'), 'utf8'),
  );
  mkdirSync(join(cwd, 'bin'));
  const program = `#!/bin/sh\nexec '${process.execPath}' '${root}/dist/cli/main.js' "$@"\n`;
  writeFileSync(join(cwd, 'bin/kvstore'), program, { mode: 0o755 });
  const env = {
    ...OFFLINE_AWS,
    PATH: `${cwd}/bin:${process.env['PATH']}`,
    KVSTORE_NATS_BIN: process.env['KVSTORE_NATS_BIN'],
  };
  const ports = ['http', 'grpc', 'metrics', 'nats'].map((name) => `--${name}-port 0`).join(' ');
  const script = start!.code.replace(/kvstore cluster$/m, `exec $& ${ports}`);
  await using cluster = new Program(['bash', '-ec', script], { cwd, env });
  await cluster.untilPrinted('is ready');
  const { gateways } = JSON.parse(
    readFileSync(join(cwd, 'data/cluster.json'), 'utf8'),
  ) as ClusterFile;

  const outputs: Record<string, string> = {};
  for (const { heading, code } of steps) {
    const options = { cwd, env: { ...env, KVSTORE_ENDPOINTS: gateways[0]!.http } };
    const { stdout } = await promisify(execFile)('bash', ['-ec', code], options);
    outputs[heading] = (outputs[heading] ?? '') + stdout;
  }
  expect(outputs).toEqual({
    Start: expect.stringMatching(/node-3 +storage +(ok|warning|critical)/),
    'Back up': expect.stringMatching(/\dZ-1\b/),
    Restore: expect.stringMatching(/Restored 1 key[^]*\nblue$/),
    Grow: expect.stringMatching(/node-4 +voter[^]*node-5 +voter/),
    Shrink: expect.stringMatching(/node-5 has ended[^]*node-4 has ended/),
    Replace: expect.stringContaining('node-6 has replaced node-3'),
    Upgrade: 'every process already runs this version\n',
    'Find the slow node': expect.stringMatching(/FSYNC_P99_US[^]*node-6 [^]*leader +node-2\n/),
  });
});
