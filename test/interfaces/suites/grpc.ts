/** gRPC from Python, with the examples of the manual: a client that shares no code with the server. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../support/member.ts';
import { pythonWith } from '../../support/peers/python.ts';
import { codeOf } from '../../support/quick-start.ts';
import type { Store } from '../../support/store.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const MANUAL = 'docs/reference/grpc.md';
const GENERATED = 'Generated clients';

const WATCHERS = String.raw`
import grpc
channel = grpc.insecure_channel('127.0.0.1:9090')
watch = channel.unary_stream('/grpc.health.v1.Health/Watch')
watchers = [watch(b'') for _ in range(1000)]
print({next(each) for each in watchers})
for each in watchers: each.cancel()
print({each.code().name for each in watchers})

late = watch(b'', timeout=0.5)
try:
    for _ in late: pass
except grpc.RpcError as error:
    print(error.code().name)

reflect = channel.stream_stream('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo')
services, none = reflect(iter([b'\x3a\x00', b'\x1a\x04none']))
print(b'kvstore.v1.KVStore' in services, b'not found: none' in none)
`;
export function testGrpc(store: Store): void {
  const directory = temporaryDirectory();
  afterAll(() => directory.remove());

  /** Runs the code against this store instead of the manual's ports, and returns its output. */
  function run(python: string | undefined, code: string): string {
    const file = join(directory.path, 'example.py');
    expect(code).toContain('127.0.0.1:9090');
    const http = store.rest.slice('http://'.length);
    writeFileSync(
      file,
      code.replaceAll('127.0.0.1:8080', http).replaceAll('127.0.0.1:9090', store.grpc),
    );
    return execFileSync(String(python), [file], { encoding: 'utf8' });
  }

  const python = pythonWith('grpc', 'google.protobuf');
  (python === undefined ? test.skip : test)(
    'the quick start of the manual (python3 with grpcio, or PYTHON)',
    () => {
      expect(run(python, codeOf(MANUAL, 'Quick start', 'python'))).toBe(
        "b'hello'\n['owner', 'owners']\n",
      );
    },
  );

  (python === undefined ? test.skip : test)(
    'and its watch (python3 with grpcio, or PYTHON)',
    () => {
      const code = codeOf(MANUAL, 'Quick start', 'python') + codeOf(MANUAL, 'Watching', 'python');
      expect(run(python, code).split('\n').at(-2)).toMatch(/^\d+ put light\/hall b'on'$/);
    },
  );

  (python === undefined ? test.skip : test)(
    'and its large values (python3 with grpcio, or PYTHON)',
    () => {
      const code =
        codeOf(MANUAL, 'Quick start', 'python') + codeOf(MANUAL, 'Large values', 'python');
      const patient = code.replaceAll('timeout=5', 'timeout=60');
      expect(run(python, patient).split('\n').at(-2)).toBe('16777216');
    },
  );

  (python === undefined ? test.skip : test)(
    'a thousand watchers, and reflection both ways (python3 with grpcio, or PYTHON)',
    () => {
      expect(run(python, WATCHERS).split('\n')).toEqual([
        String.raw`{b'\x08\x01'}`,
        "{'CANCELLED'}",
        'DEADLINE_EXCEEDED',
        'True True',
        '',
      ]);
    },
  );

  const compiler = pythonWith('grpc', 'grpc_tools', 'google.rpc.error_details_pb2');
  (compiler === undefined ? test.skip : test)(
    'a generated client, and what an error tells (python3 with grpcio-tools, or PYTHON)',
    () => {
      const [, command] = codeOf(MANUAL, GENERATED, 'sh').trim().split('\n');
      const here = String(command)
        .replace('python3', String(compiler))
        .replace('-I proto', `-I ${join(root, 'proto')}`);
      execFileSync('sh', ['-euc', here], { cwd: directory.path });
      expect(run(compiler, codeOf(MANUAL, GENERATED, 'python'))).toBe('KEY_NOT_FOUND\n');
    },
  );

  test('the JavaScript client of the manual works', async () => {
    await fetch(store.url('greeting'), { method: 'PUT', body: 'hello' });
    const program = codeOf(MANUAL, 'A client in JavaScript', 'js');
    expect(program).toContain('127.0.0.1:9090');
    const words = ['--input-type=module', '--eval', program.replace('127.0.0.1:9090', store.grpc)];
    expect(execFileSync(process.execPath, words, { cwd: root, encoding: 'utf8' })).toBe('hello\n');
  });

  test('the declaration that a gateway hands out is that of reflection', async () => {
    const answer = await fetch(`${store.rest}/kvstore.protoset`);
    expect(answer.headers.get('content-type')).toBe('application/octet-stream');
    const { default: descriptor } = await import('protobufjs/ext/descriptor.js');
    const { FileDescriptorSet } = descriptor as unknown as Record<string, Decoder>;
    const { file } = FileDescriptorSet!.decode(new Uint8Array(await answer.arrayBuffer()));
    expect(file.map(({ name }) => name)).toEqual([
      'google/protobuf/timestamp.proto',
      'kvstore/v1/kvstore.proto',
    ]);
  });
}

interface Decoder {
  decode(bytes: Uint8Array): { readonly file: readonly { readonly name: string }[] };
}
