/** Clients that learn the API from the store: openapi-fetch with generated types, and grpcurl by reflection. */
import { execFile, spawnSync } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Member, root } from '../support/member.ts';
import { codeOf } from '../support/quick-start.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const run = promisify(execFile);
const directory = directoryForAllTests();
let node: Member;

beforeAll(async () => {
  node = await Member.start({ dataDir: directory.path });
});

test('the program for openapi-fetch compiles under strict, and prints what the manual says', async () => {
  const block = (language: string) =>
    codeOf('docs/reference/rest.md', 'Generated clients', language);
  const cwd = directory.path;
  const tool = (name: string, ...words: string[]) =>
    run(join(root, 'node_modules/.bin', name), words, { cwd });
  symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'));
  writeFileSync(join(cwd, 'package.json'), '{"type": "module"}');
  writeFileSync(join(cwd, 'main.ts'), block('ts').replace('http://127.0.0.1:8080', node.rest));
  await tool('openapi-typescript', `${node.rest}/openapi.json`, '-o', 'api.ts');
  await tool('tsc', '--strict', '--noEmit', '--module', 'nodenext', 'main.ts');
  const env = { ...process.env, FORCE_COLOR: '0' };
  expect((await run(process.execPath, ['main.ts'], { cwd, env })).stdout).toBe(block('text'));
});

(spawnSync('grpcurl', ['-version']).status === 0 ? test : test.skip)(
  'grpcurl checks the health and shows the details of an error (grpcurl in PATH)',
  async () => {
    const grpcurl = (...words: string[]) => run('grpcurl', ['-plaintext', node.grpc, ...words]);
    expect((await grpcurl('describe')).stdout).toMatch(
      /KVStore is a service[^]*Health is a service/,
    );
    expect((await grpcurl('grpc.health.v1.Health/Check')).stdout).toContain('"SERVING"');
    expect((await grpcurl('grpc.health.v1.Health/List')).stdout).toContain('"kvstore.v1.KVStore"');
    await expect(grpcurl('kvstore.v1.KVStore/Get')).rejects.toThrow(/"reason": "INVALID_ARGUMENT"/);
  },
);
