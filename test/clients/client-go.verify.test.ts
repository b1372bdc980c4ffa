/**
 * The client for Go: the program of its manual, and its own tests. They need Go with Debian's packages for gRPC, which `.ci/run`
 * names. `npm run generate` writes the stubs.
 */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { GO_GENERATORS, goStubs } from '../../scripts/api/go-stubs.ts';
import { Member, root } from '../support/member.ts';
import { codeOf } from '../support/quick-start.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const SOURCES = join(root, 'clients/go/kvstore');
const PACKAGES = '/usr/share/gocode/src';
const has = (program: string): boolean => spawnSync('which', [program]).status === 0;
const hasGo =
  has('go') &&
  // Requires version 1.5 of the protobuf package. With 1.3, gRPC cannot read the messages.
  ['google.golang.org/grpc/call.go', 'github.com/golang/protobuf/proto/wire.go'].every((file) =>
    existsSync(join(PACKAGES, file)),
  );
const withGo = hasGo ? test : test.skip;
const hasGenerators = GO_GENERATORS.every(has);

const directory = directoryForAllTests();
const TOKEN = 'first-token-0123456789';
let node: Member;
let locked: Member;

(hasGenerators ? test : test.skip)('the messages are those of the declaration', () => {
  for (const [path, generated] of Object.entries(goStubs())) {
    const kept = readFileSync(join(root, path), 'utf8');
    expect(withoutComments(kept)).toBe(withoutComments(generated));
  }
});

/** Comments are ignored, because they may differ while the messages are the same. */
function withoutComments(code: string): string {
  return code.replaceAll(/^\s*\/\/.*\n/gm, '');
}

describe('on a node', () => {
  const run = promisify(execFile);

  async function go(...words: readonly string[]): Promise<string> {
    const env = {
      ...process.env,
      GO111MODULE: 'off',
      GOPATH: `${directory.path}:${dirname(PACKAGES)}`,
    };
    const { stdout } = await run('go', words, {
      env: {
        ...env,
        KVSTORE_GRPC: node.grpc,
        KVSTORE_GRPC_WITH_TOKEN: locked.grpc,
        KVSTORE_TOKEN: TOKEN,
      },
    });
    return stdout;
  }

  beforeAll(async () => {
    if (!hasGo) return;
    for (const name of ['src', 'data', 'locked']) mkdirSync(join(directory.path, name));
    symlinkSync(SOURCES, join(directory.path, 'src/kvstore'));
    node = await Member.start({ dataDir: join(directory.path, 'data') });
    const token = join(directory.path, 'token');
    writeFileSync(token, TOKEN);
    locked = await Member.start({
      dataDir: join(directory.path, 'locked'),
      env: { KVSTORE_AUTH_TOKEN_FILE: token },
    });
  });

  withGo('the program of the manual', async () => {
    const code = codeOf('docs/build/other-languages.md', 'Go', 'go');
    const program = join(directory.path, 'main.go');
    writeFileSync(program, code.replace('127.0.0.1:9090', node.grpc));
    expect((await go('run', program)).trim().split('\n')).toEqual([
      '{"name":"Ada"} application/json',
      '1 {"name":"Ada"}',
      'Key user:123:profile changed: put',
      'Key user:123 changed: delete',
      'Key user:123:lastlogin changed: put',
    ]);
  });

  withGo('the tests of the package', async () => {
    expect(await go('test', '-count=1', 'kvstore')).toMatch(/^ok/);
  });
});
