/**
 * The client for Go: the program of its manual, and its own tests. They need Go with Debian's packages for gRPC, which `.ci/run`
 * names. `REWRITE=1` generates the messages again.
 */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { killLeftovers, NodeProcess, root } from '../support/node-process.ts';
import { codeOf } from '../support/quick-start.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const SOURCES = join(root, 'clients/go/kvstore');
const PACKAGES = '/usr/share/gocode/src';
const has = (program: string): boolean => spawnSync('which', [program]).status === 0;
const hasGo =
  has('go') &&
  // Version 1.5: with 1.3 gRPC cannot read the messages.
  ['google.golang.org/grpc/call.go', 'github.com/golang/protobuf/proto/wire.go'].every((file) =>
    existsSync(join(PACKAGES, file)),
  );
const withGo = hasGo ? test : test.skip;
const hasGenerators = ['protoc', 'protoc-gen-go', 'protoc-gen-go-grpc'].every(has);

const directory = temporaryDirectory();
const TOKEN = 'first-token-0123456789';
let node: NodeProcess;
let locked: NodeProcess;
afterAll(() => {
  killLeftovers();
  directory.remove();
});

/** The declaration without what only the gateway reads of it, and Go would need a package for. */
function plainDeclaration(): string {
  return readFileSync(join(root, 'proto/kvstore/v1/kvstore.proto'), 'utf8')
    .replaceAll(/^import "google\/api\/.*\n/gm, '')
    .replaceAll(/ \[\(google\.api\.field_behavior\) = REQUIRED\]/g, '')
    .replaceAll(/\n *option \(google\.api\.http\) = [^]*?\};\n/g, '\n');
}

(hasGenerators ? test : test.skip)('the messages are those of the declaration', () => {
  const into = join(directory.path, 'generated');
  mkdirSync(into);
  writeFileSync(join(into, 'kvstore.proto'), plainDeclaration());
  const options = 'paths=source_relative,Mkvstore.proto=kvstore/kvstorepb';
  const out = ['go', 'go-grpc'].map((kind) => `--${kind}_out=${options}:${into}`);
  execFileSync('protoc', ['-I', into, ...out, 'kvstore.proto']);
  for (const file of ['kvstore.pb.go', 'kvstore_grpc.pb.go']) {
    const place = join(SOURCES, 'kvstorepb', file);
    if (process.env['REWRITE'] === '1') cpSync(join(into, file), place);
    const [kept, generated] = [place, join(into, file)].map((path) => readFileSync(path, 'utf8'));
    expect(withoutComments(kept)).toBe(withoutComments(generated));
  }
});

/** They may be read differently while the messages are the same. */
function withoutComments(code = ''): string {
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
    node = await NodeProcess.start({ dataDir: join(directory.path, 'data') });
    const token = join(directory.path, 'token');
    writeFileSync(token, TOKEN);
    locked = await NodeProcess.start({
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
