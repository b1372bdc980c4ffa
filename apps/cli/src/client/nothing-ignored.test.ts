/** Every option and argument of every client command is carried out, or refused before a request is sent. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { operationOf } from '@kvstore/api';
import { type Option, UsageError } from '@kvstore/config';
import { crash } from '@kvstore/std';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { type ClientCommand, runClientCommand } from './client-command.ts';
import { allClientCommands, clientCommandOf } from './client-commands.ts';
import { ExitCode, exitCodeOf } from './exit-codes.ts';
import { SESSION_OPTIONS } from './session.ts';

const folder = temporaryDirectory();
afterAll(() => folder.remove());
const passwordFile = join(folder.path, 'password');
writeFileSync(passwordFile, 'correct horse battery\r\n');

let requests: string[] = [];
/**
 * The server answers listings and refuses everything else, which ends each command after its first
 * request.
 */
const server = createServer((request, response) => {
  text(request)
    .then((body) => {
      const { method, url = '', headers } = request;
      const { 'idempotency-key': _, ...others } = headers;
      requests.push(JSON.stringify([method, url.replace(/timeout=\w+/, ''), others, body]));
      // A watch begins with a listing of one key, and would never end.
      const isListing = /^\/api\/v1\/(?:keys\?|namespaces)/.test(url) && !/limit=1&/.test(url);
      const listing = { entries: [{ key: '300/a', value: 'b' }], count: 1, revision: 1 };
      const type = isListing ? 'application/json' : 'application/problem+json';
      response.writeHead(isListing ? 200 : 403, { 'content-type': type });
      response.end(JSON.stringify(isListing ? listing : { code: 'PERMISSION_DENIED', detail: '' }));
    })
    .catch(crash);
});
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => server.close().closeAllConnections());

async function run(command: ClientCommand, line: readonly string[]) {
  requests = [];
  let out = '';
  const write = process.stdout.write.bind(process.stdout);
  process.stdout.write = (data) => Boolean((out += String(data))) || true;
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const error = await runClientCommand(command, ['--endpoints', endpoint, ...line]).then(
    () => undefined,
    (thrown: unknown) => thrown as Error,
  );
  process.stdout.write = write;
  const isRefused = exitCodeOf(error) === ExitCode.usage && requests.length === 0;
  return { refusal: isRefused ? error?.message : undefined, error, requests, out };
}

/** The minimal arguments that the command's usage requires. */
function wordsOf({ name, usage }: ClientCommand): readonly string[] {
  if (name === 'call') return ['List'];
  if (name === 'import') return ['300'];
  if (name === 'del') return ['300/'];
  const required = usage.replaceAll(/\[.*?\]…?| -- .*/g, '').match(/\S+/g) ?? [];
  return required.map((word) => (word === 'JSON' ? '{}' : '300'));
}

function lineOf(command: ClientCommand, options: readonly string[]): readonly string[] {
  const program = / -- /.test(command.usage) ? ['--', 'true'] : [];
  return [...wordsOf(command), ...options, ...program];
}

const SAMPLES: Readonly<Record<string, string>> = {
  tag: 'a=b',
  consistency: 'eventual',
  method: 'jwt',
  'key-prefix': '300/',
  'content-type': 'text/html',
  'new-password-file': passwordFile,
};

function sampleOf([name, { value }]: readonly [string, Option]): readonly string[] {
  if (value === 'TIME') return [`--${name}`, '2026-12-27T12:00:00Z'];
  return value === undefined ? [`--${name}`] : [`--${name}`, SAMPLES[name] ?? '7'];
}

const commands = allClientCommands().map((command) => [command.name, command] as const);

/** The options whose help gives an empty value a meaning, and those that may be repeated. */
const MAY_BE_EMPTY = [
  'ls --start',
  'lock --value',
  'lock acquire --value',
  'index query --eq',
  'index watch --eq',
  'traverse --eq',
];
const REPEATABLE = [
  'audit verify --audit-key-file',
  'audit verify --gateway',
  'import --missing',
  'import --number-columns',
  'import --text-columns',
  'import --unit',
  'index add --field',
  'index query --eq',
  'index watch --eq',
  'put --tag',
  'series import --missing',
  'series import --where',
  'traverse --eq',
  'user set --role',
  'user set --in-namespace',
];

test.each(commands)('%s refuses empty, repeated and unknown arguments', async (name, command) => {
  const refusalOf = async (...options: readonly string[]) =>
    (await run(command, lineOf(command, options))).refusal;
  expect(await refusalOf('--no-such-option')).toMatch(/^there is no option --no-such-option/);
  for (const [option, { value }] of Object.entries({ ...command.options, ...SESSION_OPTIONS })) {
    const flag = `--${option}`;
    if (value === undefined) {
      expect(await refusalOf(`${flag}=false`)).toBe(`${flag} does not accept a value`);
      continue;
    }
    expect(await refusalOf(flag, '--timeout=1s')).toContain('looks like an option');
    if (!MAY_BE_EMPTY.includes(`${name} ${flag}`)) {
      expect(await refusalOf(flag, '')).toContain(`${flag} is empty`);
    }
    if (!REPEATABLE.includes(`${name} ${flag}`)) {
      expect(await refusalOf(flag, '1', flag, '2')).toContain(`${flag} is given twice`);
    }
  }
});

/**
 * Options that take effect after the first request, or on standard error. The end-to-end tests
 * cover them.
 */
const LATER =
  /^(watch|lock|import|member can-stop) --|--(progress|no-wait)$|^del --strict$|^history --(patch|limit)$|^revert --(values|check|dry-run|message|allow-\w+)$|^env --(allow-empty|cache|watch|grace)$|^backup list --ranges$|^mirror \w+ --(wait|from)$|^index watch --(current|from-revision|time|latest|count|limit|reverse)$/;
/** Combinations in which the first option implies the second. */
const IMPLIED = /^(put|del) --if-revision 7 --if-exists$|-prefix (300\/ )?--literal$/;

test.each(commands)(
  'each option of %s has an effect or is refused, even when combined with another',
  async (name, command) => {
    const options = Object.entries(command.options ?? {});
    const all = [...options, ['namespace', { value: 'NAME', text: '' }] as const];
    const ignored: string[] = [];
    for (const before of [[], ...options.map(sampleOf)]) {
      const without = await run(command, lineOf(command, before));
      for (const added of all.map(sampleOf)) {
        const line = [name, ...before, ...added].join(' ');
        if (added[0] === before[0] || LATER.test(`${name} ${added[0]}`) || IMPLIED.test(line))
          continue;
        const {
          refusal,
          requests: sent,
          out,
        } = await run(command, lineOf(command, [...before, ...added]));
        const isSame = sent.join() === without.requests.join() && out === without.out;
        if (refusal === undefined && isSame && without.requests.length > 0) ignored.push(line);
      }
    }
    expect(ignored).toEqual([]);
  },
);

/** The only values of an option that remove a restriction, or change nothing in a request that writes. */
const MEANS_NONE = [
  'put --ttl 0',
  'user set --role none',
  'user set --key-prefix none',
  'user set --requests-per-second none',
  'user set --bytes-per-second none',
  'user set --watches none',
  'limit set --requests-per-second none',
  'limit set --bytes-per-second none',
  'quota set --keys none',
  'quota set --bytes none',
];

test('0 and none lift a restriction only where that is their documented meaning', async () => {
  const lifted: string[] = [];
  for (const [name, command] of commands) {
    const writes = command.operations.some(
      (each) => each !== 'Watch' && operationOf(each).routes[0]?.method !== 'GET',
    );
    if (!writes) continue;
    const without = (await run(command, lineOf(command, []))).requests.join();
    for (const [option, { value }] of Object.entries(command.options ?? {})) {
      if (value === undefined || LATER.test(`${name} --${option}`)) continue;
      for (const blank of ['0', 'none']) {
        const sent = (await run(command, lineOf(command, [`--${option}`, blank]))).requests.join();
        const isLifted = sent === without || /clear\\":\[\\"|\[\\"\*/.test(sent);
        if (sent !== '' && isLifted) lifted.push(`${name} --${option} ${blank}`);
      }
    }
  }
  expect(lifted).toEqual(MEANS_NONE);
});

/** `''` stands for an empty argument. */
function typed(line: string) {
  const words = line.split(' ').map((word) => (word === "''" ? '' : word));
  const command = clientCommandOf(words) as ClientCommand;
  return run(command, words.slice(command.name.split(' ').length));
}

test.each([
  ['del --prefix dp/ --if-revision 1', '--prefix cannot be combined with --if-revision'],
  ['del --prefix dp/ --strict', '--prefix cannot be combined with --strict'],
  ['del a --literal', '--literal needs --prefix'],
  ["del --prefix a ''", 'KEY is empty'],
  ["put a 1 '' 2", 'KEY is empty'],
  ['put a 1 --if-revision 0 --if-exists', '--if-revision 0 cannot be combined with --if-exists'],
  ['put a 1 --if-revision -1', '--if-revision must be at least 0'],
  ['put a 1 b yes --json', 'the value of b: line 1, column 1: this is not valid JSON'],
  ['put a 1 --json --content-type text/plain', '--json cannot be combined with --content-type'],
  ['put a 1 --lease 0', '--lease must be at least 1'],
  ['put a 1 --ttl 0.0004', 'in whole milliseconds'],
  ['put a 1 --tag x=1 --tag x=2', 'the tag x is given twice'],
  ['get a --revision 0', '--revision must be at least 1'],
  ['get a --timeout 0', '--timeout must be 1ms to 24d'],
  ['get a --timeout 30d', '--timeout must be 1ms to 24d'],
  ['get a --user ann --token-file t', '--token-file cannot be combined with --user'],
  ['get a --password-file p', '--password-file needs a user'],
  ['get a --ca-file ca.crt', '--ca-file has no effect without TLS'],
  ['ls --limit -1', '--limit must be at least 0'],
  ['ls --limit 1.5', '--limit must be a whole number'],
  ['ls -0 -o json', '--null cannot be combined with -o json'],
  ['export --revision 0', '--revision must be at least 1'],
  ['export -o table', '-o table has no effect'],
  ['watch a --current --from 3', '--current cannot be combined with --from'],
  ['watch a --batch --from 3', '--batch cannot be combined with --from'],
  ['watch a --batch -o table', '-o table has no effect'],
  ['env a --grace 1s -- true', '--grace needs --watch'],
  ['env a b a/ -- true', 'the prefix "a/" is given twice'],
  ['env a --cache . -- true', '--cache . is not a regular file'],
  ['watch a --count 0', '--count must be at least 1'],
  ["watch '' --key", 'PREFIX is empty'],
  ['lock a --ttl 4s --grace 3s -- true', '--grace 3s is more than half of --ttl 4s'],
  ['watch a --', 'the program to start is missing'],
  ["env a -- ''", 'the program to start is missing'],
  ["backup restore --prefix '' --revision 1 --replace", '--prefix is empty'],
  ["backup restore --namespace '' --replace", '--namespace is empty'],
  ['backup restore --replace', '--all to replace everything'],
  ['backup restore --all -n shop', '--all cannot be combined with --namespace'],
  ['backup restore --revision 0 --replace --all', '--revision must be at least 1'],
  ['backup restore --revision 1 --backup 20261223T020000Z-1', 'cannot be combined'],
  ['backup restore --no-wait --progress', 'cannot be combined'],
  ['backup restore --prefix --replace', '--replace looks like an option'],
  ["user set ann --key-prefix ''", '--key-prefix is empty'],
  ['user set ann --method jwt --new-password-file p', 'cannot be combined with --method jwt'],
  ['user set ann --new-password-file /dev/null', '/dev/null has no password'],
  ['user set ann --new-password-file package.json', 'package.json has more than one line'],
  ['series delete s --from 998372800', 'it looks like seconds, so add --time-unit s'],
  ['series append s 1 --time 998372800', 'it looks like seconds, so add --time-unit s'],
  ['series delete s --from 2027', 'write a full date'],
  ['series delete s --time-zone UTC', '--time-zone has no effect'],
  ['import f --separator tab', '--separator needs --key-column'],
  ['import', 'FILE is missing'],
  ['import f --follow', '--follow needs --from-etcd'],
  ['import f --from-etcd 127.0.0.1:1', 'unexpected argument "f"'],
  ['import --from-etcd 127.0.0.1:1 --prefix a', 'cannot be combined with --prefix'],
  ['import --from-etcd 127.0.0.1:1 -n a', 'cannot be combined with --namespace'],
  ['import --from-etcd http://ann:pw@127.0.0.1:1', 'without a user or a path'],
  ['import --from-etcd 127.0.0.1:1 --etcd-ca-file f', 'has no effect without TLS'],
  ['import --from-etcd 127.0.0.1:1 --etcd-user ann', 'must be used together'],
  ['lease grant 1500ms', 'TTL must be a whole number of seconds'],
  ['backup restore --revision 0', '--revision must be at least 1'],
  ['user set ann -n shop', '--namespace has no effect'],
  ["limit set ''", 'NAMESPACE is empty'],
  ['limit set a -n b', 'cannot be combined with --namespace b'],
  ["member remove ''", 'NODE is empty'],
  ['call List {"prefix":["a"]}', 'prefix'],
  ['call Delete {"key":"a","conditions":{"revision":1}}', 'revision'],
  ['call Watch {"prefx":"a"}', 'prefx'],
  ['call Watch {"lease":1}', 'keeps no lease alive'],
  ['call Watch {"key":"a","prefix":"b"}', 'key cannot be combined with prefix'],
  ['call Status -n a', '--namespace has no effect'],
  ['call List {"namespace":"a"} -n b', '--namespace b cannot be combined'],
])('%s is refused', async (line, cause) => {
  const { refusal, error } = await typed(line);
  expect(refusal).toContain(cause);
  expect(error).toBeInstanceOf(UsageError);
});

test('a restore does not ignore KVSTORE_NAMESPACE', async () => {
  process.env['KVSTORE_NAMESPACE'] = 'shop';
  try {
    expect((await typed('backup restore')).refusal).toContain('add --namespace shop');
    expect((await typed('backup restore --replace')).refusal).toContain('add --namespace shop');
    expect((await typed('backup restore --prefix a')).requests.join()).toContain('shop');
    expect((await typed('backup restore --all')).requests).toEqual([
      expect.not.stringContaining('shop'),
    ]);
  } finally {
    delete process.env['KVSTORE_NAMESPACE'];
  }
});

test.each([
  "ls ''",
  "ls --start ''",
  "get --prefix ''",
  "export ''",
  "put a '' b '' c ''",
  'put a -- --help',
  'put a 1 --ttl 0',
  'ls -o json -o json',
])('%s is carried out', async (line) => {
  expect((await typed(line)).requests).not.toEqual([]);
});
