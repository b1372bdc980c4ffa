/** The manual's recipes for Postman, Bruno, orval and gql.tada, with the real tools. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { needs } from '@kvstore/testing';
import { Member, root } from '../support/member.ts';
import { codeOf } from '../support/quick-start.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

interface BrunoItem {
  readonly name: string;
  readonly items?: readonly BrunoItem[];
  readonly request: {
    readonly method: string;
    readonly url: string;
    readonly headers: readonly { name: string; value: string; enabled: boolean }[];
    readonly params: readonly { name: string; value: string; type: string }[];
    readonly body: { readonly text: string | null };
  };
}

const TOOLS = process.env['KV_API_TOOLS'] ?? '';
const directory = directoryForAllTests();
let node: Member;
let cwd: string;

const run = (program: string, ...words: string[]) =>
  promisify(execFile)(process.execPath, [program, ...words], { cwd });
const tool = (name: string, ...words: string[]) =>
  run(join(TOOLS, 'node_modules/.bin', name), ...words);
const save = (name: string, text: string) => writeFileSync(join(cwd, name), text);
const fetched = async (path: string) => (await fetch(node.rest + path)).text();

beforeAll(async () => {
  needs(TOOLS !== '', 'KV_API_TOOLS');
  cwd = join(directory.path, 'project');
  mkdirSync(cwd);
  symlinkSync(join(TOOLS, 'node_modules'), join(cwd, 'node_modules'));
  save('package.json', '{"type": "module"}');
  node = await Member.start({ dataDir: join(directory.path, 'data') });
});

/** Sends the first request of the collection that matches each pattern, and returns the answers. */
async function runInPostman(wanted: readonly RegExp[]): Promise<{ code: number; text: string }[]> {
  const collection = JSON.parse(await fetched('/postman.json')) as {
    item: { item: { request: { method: string; url: { raw: string } } }[] }[];
  };
  const all = collection.item.flatMap(({ item }) => item);
  const item = wanted.map((pattern) =>
    all.find(({ request }) => pattern.test(`${request.method} ${request.url.raw}`)),
  );
  save('collection.json', JSON.stringify({ ...collection, item }));
  await tool(
    'newman',
    'run',
    'collection.json',
    '-r',
    'json',
    '--reporter-json-export',
    'run.json',
  );
  const report = JSON.parse(readFileSync(join(cwd, 'run.json'), 'utf8')) as {
    run: { executions: { response: { code: number; stream: { data: number[] } } }[] };
  };
  return report.run.executions.map(({ response: { code, stream } }) => ({
    code,
    text: Buffer.from(stream.data).toString(),
  }));
}

test('Postman’s runner puts, gets and lists a key with the collection as it is', async () => {
  const wanted = [/^PUT .*v1\/keys\/:key/, /^GET .*v1\/keys\/:key/, /^GET .*v1\/keys\?/];
  expect((await runInPostman(wanted)).map(({ text }) => text)).toEqual([
    expect.stringContaining('"key":"greeting"'),
    'hello',
    expect.stringContaining('"value":"hello"'),
  ]);
});

test('the requests of the collection use the lease that it was granted', async () => {
  const answers = await runInPostman([
    /^POST .*leases$/,
    /keep-alive/,
    /^POST .*locks/,
    /^DELETE .*locks/,
    /^DELETE .*v1\/leases/,
  ]);
  expect(answers).toHaveLength(5);
  expect(answers.filter(({ code }) => code >= 300)).toEqual([]);
});

test('Bruno’s import turns on only what the store accepts', async () => {
  const { postmanToBruno } = createRequire(join(TOOLS, 'x'))('@usebruno/converters') as {
    postmanToBruno: (collection: unknown) => Promise<{ collection: BrunoItem }>;
  };
  const { collection } = await postmanToBruno(JSON.parse(await fetched('/postman.json')));
  const requests = collection.items!.flatMap(({ items }) => items!).map(({ request }) => request);
  const ofKeys = requests.filter(({ url }) => url.includes('/v1/keys'));
  expect(ofKeys).toHaveLength(7);
  for (const { method, url, headers, params, body } of ofKeys) {
    const key = params.find(({ type }) => type === 'path')?.value ?? '';
    const answer = await fetch(url.replace('{{baseUrl}}', node.rest).replace(':key', key), {
      method,
      headers: headers.filter(({ enabled }) => enabled).map(({ name, value }) => [name, value]),
      ...(body.text !== null && { body: body.text }),
    });
    expect([method, url, answer.ok]).toEqual([method, url, true]);
  }
});

test('a client from orval writes a key with # under its name', async () => {
  const config = codeOf('docs/reference/rest.md', 'orval', 'ts');
  save('orval.config.ts', config.replaceAll('http://127.0.0.1:8080', node.rest));
  save('openapi.json', await fetched('/openapi.json'));
  await tool('orval');
  save('main.ts', `import { put } from './kvstore.ts'; await put('o/C#?%', 'sharp');`);
  await run('main.ts');
  expect(await fetched(`/api/v1/keys/${encodeURIComponent('o/C#?%')}`)).toContain('sharp');
});

test('gql.tada gives the scalars their types', async () => {
  const plugin = {
    name: 'gql.tada/ts-plugin',
    schema: join(root, 'schema.graphql'),
    tadaOutputLocation: './graphql-env.d.ts',
  };
  const options = { strict: true, noEmit: true, skipLibCheck: true, module: 'nodenext' };
  const compilerOptions = { ...options, allowImportingTsExtensions: true, plugins: [plugin] };
  save('tsconfig.json', JSON.stringify({ compilerOptions, files: ['typed.ts'] }));
  save('graphql.ts', codeOf('docs/reference/graphql.md', 'gql.tada', 'ts'));
  save(
    'typed.ts',
    `import type { ResultOf } from 'gql.tada';
    import { graphql } from './graphql.ts';
    const query = graphql('{ key(key: "a") { modRevision updatedAt value } }');
    declare const entry: NonNullable<ResultOf<typeof query>['key']>;
    export const typed: [number | null, string | null, string | null] = [entry.modRevision, entry.updatedAt, entry.value];`,
  );
  await tool('gql.tada', 'generate', 'output');
  await expect(tool('tsc')).resolves.toMatchObject({ stdout: '' });
});
