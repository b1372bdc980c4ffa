/** Tests the guarantees about the chunks of `npm run bundle` (ADR 19). */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const folder = join(import.meta.dirname, '../dist/package/modules/kvstore');
const chunks = new Map(
  readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
);
/** Texts that occur in one module each. */
const GATEWAY = '"docs/:file"';
const TYPEORM = '"TypeORMError"';

const packagesByChunk = JSON.parse(
  readFileSync(join(import.meta.dirname, '../dist/chunks.json'), 'utf8'),
) as Record<string, readonly string[]>;

/** The packages that are read before the chunk `entry` of `app` runs. */
function loadedBy(app: string, entry: string): readonly string[] {
  const main = readFileSync(join(folder, '../../dist', app, 'main.js'), 'utf8');
  const names = new Set(new RegExp(`${entry}-\\w+[.]js`).exec(main));
  for (const name of names) {
    const imports = chunks.get(name)!.matchAll(/(?:from|import)"[.]\/(chunk-\w+[.]js)"/g);
    for (const [, imported] of imports) names.add(imported!);
  }
  return [...names].flatMap((name) => packagesByChunk[name]!);
}

test.each([GATEWAY, TYPEORM])('the module with %s is in one chunk', (text) => {
  expect([...chunks.values()].filter((code) => code.includes(text))).toHaveLength(1);
});

const LARGE = [
  '@nestjs/core',
  'rxjs',
  'fastify',
  'apps/gateway',
  'libs/storage/lsm',
  'libs/consensus/raft',
  '@nats-io/nats-core',
  'typeorm',
  'zod',
  'graphql',
  'yaml',
  'jose',
  'ws',
  'libs/backup',
  '@kubernetes/client-node',
];
const NEST = ['@nestjs/core', 'rxjs'];

test.each([
  ['gateway', 'serve', [...NEST, 'fastify', 'apps/gateway']],
  ['consensus', 'serve', [...NEST, 'libs/consensus/raft']],
  ['storage', 'serve', [...NEST, 'libs/storage/lsm', '@nats-io/nats-core']],
  ['node', 'serve', [...NEST, 'fastify', 'apps/gateway', 'libs/storage/lsm']],
  ['node', 'consensus-thread', ['libs/consensus/raft']],
  ['operator', 'serve', ['jose', '@kubernetes/client-node']],
])('%s (%s) imports only these large packages: %j', (app, entry, expected) => {
  const loaded = loadedBy(app, entry);
  expect(LARGE.filter((name) => loaded.includes(name))).toEqual(expected);
});

/**
 * What such a module requires is found in a checkout, and missing in the installed package. These load only optional
 * packages, or code that we do not use. For any other, extend `NEEDS_BUNDLED_REQUIRE`.
 */
const MAY_HAVE_OWN_REQUIRE = [
  /^@nestjs\/(common\/utils\/load-package|core\/nest-application|mapped-types\/)/,
  /^@nestjs\/(graphql\/dist\/federation\/|microservices\/\w+\/\w+-(grpc|mqtt|rmq))/,
  /^@platformatic\/kafka\/dist\/(ajv|apis\/lazy|protocol\/crc32c|registries\/)/,
  /^fdir\//,
];

test('no module loads code that it needs by a `require` of its own', () => {
  const modules = [...chunks.values()].flatMap(
    (code) => code.match(/(?<=createRequire\d*\(kvUrl\("modules\/)[^"]+/g) ?? [],
  );
  expect(modules).not.toEqual([]);
  expect(modules.filter((path) => !MAY_HAVE_OWN_REQUIRE.some((each) => each.test(path)))).toEqual(
    [],
  );
});
