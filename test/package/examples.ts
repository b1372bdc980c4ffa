/**
 * Every example of the docs that imports the package is compiled under `strict` and run, in a project that has installed it.
 * An example whose first line names a file is part of an application, that of docs/reference/testing.md or of docs/build/nestjs.md; the others are programs.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startStore, type Store } from '../../clients/typescript/testing/start-store.ts';
import { root } from '../support/member.ts';
import { blocksOf, exampleFor } from '../support/quick-start.ts';
import { readPages } from './pages.ts';
import type { Run } from './tools.ts';

const LONG_MS = 300_000;
const NEST_CLIENTS = 'Inject a client';
/** Its service and test run only in Vitest. */
const NEST_GUIDE = 'docs/build/nestjs.md';
const ENDLESS = 'A plain service';
const NEST_CONFIG = 'A loader for NestJS';
/** This example needs the keys of its page, so it is only compiled. That of `NEST_CONFIG` runs. */
const NEST_SERVICE = 'A Nest service';
/** This example never exits either, so it is only compiled. `client-nest-microservice` runs similar code. */
const CONSUMER = 'NestJS microservices';
/** This example is also only compiled. `live-pages` runs it in a browser. */
const LIVE_VIEW = 'A live view';

const examples = [...readPages()]
  .flatMap(([page, text]) => blocksOf(text).map((block) => ({ page, ...block })))
  .filter(({ code }) => /'@?kvstore\/(client|testing)/.test(code))
  .map((example, i) => {
    const file = /^\/\/ (\S+)\.ts\n/.exec(example.code)?.[1];
    return { ...example, file: file ?? `example-${i}`, isProgram: file === undefined };
  });
const programs = examples.filter(({ isProgram }) => isProgram);

const START_NEST = `
import { NestFactory } from '@nestjs/core';
void NestFactory.createApplicationContext(AppModule, { logger: ['error'] }).then(async (app) => {
  const { kv, sessions } = app.get(Carts);
  await Promise.all([kv.put('cart', 'of kv'), sessions.put('cart', 'of sessions')]);
  console.log((await kv.namespace('sessions').get('cart'))?.value);
  await app.close();
});`;

const FOLLOW_NEST_CONFIG = `
import { NestFactory } from '@nestjs/core';
void NestFactory.createApplicationContext(AppModule, { logger: ['error'] }).then(async (app) => {
  const greeter = app.get(Greeter);
  console.log(greeter.greet());
  await kv.atomic().set('greeter/greeting', 'Hi').set('greeter/name', 'Ada').commit();
  while (greeter.greet() === 'Hello, world') await new Promise((done) => setTimeout(done, 10));
  console.log(greeter.greet());
  await app.close();
});`;

/** The code that a test adds to an example, by its heading. */
const ADDED: Readonly<Record<string, string>> = {
  [NEST_CLIENTS]: START_NEST,
  [NEST_CONFIG]: FOLLOW_NEST_CONFIG,
};

/** If `withPrograms` is false, only the application runs. */
export function testExamples(project: string, run: Run, withPrograms: boolean): void {
  const [esm, commonjs] = [join(project, 'esm'), join(project, 'commonjs')];
  const tools = join(project, '../../node_modules');
  let store: Store;

  /** The compiler prints its errors on standard output, and so may a test runner. */
  const succeeds: Run = (...line) =>
    run(...line).catch((error: Error & { stdout: string }) => {
      throw new Error(`${error.message}\n${error.stdout}`);
    });

  function write(folder: string, type: string, chosen: typeof examples, options: object): void {
    mkdirSync(folder);
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type }));
    const compilerOptions = {
      strict: true,
      target: 'es2022',
      outDir: 'out',
      rootDir: '.',
      skipLibCheck: true,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
      ...options,
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
    const files = chosen.map(({ file, heading, code }) => ({
      name: `${file}.ts`,
      code: code + (ADDED[heading] ?? ''),
    }));
    const own = readFileSync(join(import.meta.dirname, 'fake-timers.test.ts.txt'), 'utf8');
    for (const { name, code } of [...files, { name: 'fake-timers.test.ts', code: own }]) {
      const here = exampleFor(store.url, code).replaceAll("'@kvstore/", "'kvstore/");
      const forJest = here.replace(/^import .* from 'vitest';\n/m, '').replaceAll('vi.', 'jest.');
      writeFileSync(join(folder, name), type === 'module' ? here : forJest);
    }
  }

  beforeAll(async () => {
    store = await startStore();
    write(esm, 'module', examples, { module: 'nodenext', types: ['node'] });
    // The programs have a top-level await.
    const modules = examples.filter(
      ({ isProgram, page, heading }) =>
        (!isProgram && page !== NEST_GUIDE) || heading === NEST_CLIENTS,
    );
    write(commonjs, 'commonjs', modules, { module: 'commonjs', types: ['node', 'jest'] });
    writeFileSync(join(esm, 'logo.png'), 'an image');
    for (const folder of [esm, commonjs]) {
      writeFileSync(join(folder, '.env'), `KVSTORE_ENDPOINTS=${store.url}`);
      await succeeds(folder, join(root, 'node_modules/.bin/tsc'));
    }
  }, LONG_MS);
  afterAll(() => store.close());

  test('all examples are TypeScript', () => {
    expect(examples.filter(({ language }) => language !== 'ts')).toEqual([]);
    expect(examples.map(({ file }) => file)).toEqual(expect.arrayContaining(['app', 'app.test']));
  });

  test.each([
    ['Jest', commonjs, ['jest/bin/jest.js', '--runInBand', '--roots', 'out', '--json']],
    [
      'Vitest',
      esm,
      [
        'vitest/vitest.mjs',
        'run',
        '--exclude=out',
        '--hookTimeout=60000',
        '--reporter=json',
        '--outputFile=report.json',
      ],
    ],
  ] as const)(
    'the tests of the application pass in %s without configuration',
    async (name, folder, [program, ...words]) => {
      const output = name === 'Jest' ? ['--outputFile=report.json'] : [];
      await succeeds(
        folder,
        'node',
        join(tools, program),
        ...words,
        ...output,
        '--testTimeout=60000',
      );
      const report: unknown = JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8'));
      expect(report).toMatchObject({ numPassedTests: name === 'Jest' ? 5 : 6, numFailedTests: 0 });
    },
    LONG_MS,
  );

  if (!withPrograms) return;

  test.each(
    programs.filter(
      ({ heading }) => ![ENDLESS, NEST_SERVICE, CONSUMER, LIVE_VIEW].includes(heading),
    ),
  )(
    '$page: $heading',
    async ({ file, heading }) => {
      for (const folder of heading === NEST_CLIENTS ? [esm, commonjs] : [esm]) {
        const output = await succeeds(folder, 'node', `out/${file}.js`);
        if (heading === NEST_CLIENTS) expect(output).toBe('of sessions\n');
        if (heading === NEST_CONFIG) expect(output).toBe('Hello, world\nHi, Ada\n');
        if (heading === 'Typed values') expect(output).toBe('10\ndark true\n');
      }
    },
    LONG_MS,
  );

  test(ENDLESS, async () => {
    await store.client.put('prod/shared/db', { host: 'db-1', port: 5432 });
    const file = programs.find(({ heading }) => heading === ENDLESS)?.file;
    const program = spawn(process.execPath, [`out/${file}.js`], { cwd: esm, env: {} });
    const [first] = (await Promise.race([once(program.stdout, 'data'), once(program, 'exit')])) as [
      unknown,
    ];
    program.kill();
    expect(String(first)).toMatch(/^db-1 false\n/);
  });

  test('import and require give the same classes', async () => {
    const same = `import('kvstore/client').then(({ KvError }) => console.log(KvError === require('kvstore/client').KvError))`;
    expect(await run(project, 'node', '--eval', same)).toBe('true\n');
  });

  test(
    'the types are found by the module resolution that TypeScript 5 has for CommonJS',
    async () => {
      const old = ['--moduleResolution', 'node10', '--ignoreDeprecations', '6.0'];
      const entries = [
        'client',
        'client/graphql',
        'client/keyv',
        'client/react',
        'client/sessions',
        'client/unstorage',
        'testing',
      ];
      const imports = entries.map((entry, i) => `export * as entry${i} from 'kvstore/${entry}';`);
      writeFileSync(join(project, 'entries.ts'), imports.join('\n'));
      const options = [
        '--strict',
        '--noEmit',
        '--module',
        'commonjs',
        '--lib',
        'es2022',
        '--types',
        'node',
      ];
      const compiler = join(root, 'node_modules/.bin/tsc6');
      expect(await succeeds(project, compiler, ...old, ...options, 'entries.ts')).toBe('');
    },
    LONG_MS,
  );

  test(
    '@kvstore/client loads in Jest without configuration',
    async () => {
      const alone = join(project, '../client');
      mkdirSync(alone);
      const pack = [
        'pack',
        '--silent',
        '--workspace',
        'clients/typescript',
        '--pack-destination',
        alone,
      ];
      const tarball = (await run(root, 'npm', ...pack)).trim();
      writeFileSync(join(alone, 'package.json'), '{}');
      await run(alone, 'npm', 'install', '--silent', '--no-audit', `./${tarball}`);
      const code = `const { KvClient } = require('@kvstore/client');
        require('@kvstore/client/sessions');
        test('put', () => new KvClient('${store.url}').transact((tx) => tx.put('from', 'Jest')), 60000);`;
      writeFileSync(join(alone, 'put.test.js'), code);
      await succeeds(alone, 'node', join(tools, 'jest/bin/jest.js'));
      expect(await store.client.get('from')).toMatchObject({ value: 'Jest' });
    },
    LONG_MS,
  );
}
