/** The image by itself, as `docker run` starts it. It is built from a checkout that only its owner may read. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { ENGINE_TEST_MS, uniqueName, until, useEngine } from './engine.ts';

const engine = useEngine();
const image = uniqueName();
let containers: string[] = [];

beforeAll(async () => {
  const checkout = temporaryDirectory();
  const copy =
    'git ls-files -z --cached --others --exclude-standard | xargs -0 cp --parents -t "$0"';
  execFileSync('sh', ['-c', `${copy} && chmod -R go= "$0"`, checkout.path], { cwd: root });
  await engine.docker('build', '--quiet', '--tag', image, checkout.path).finally(checkout.remove);
}, ENGINE_TEST_MS);
afterEach(async () => {
  if (containers.length > 0) await engine.docker('rm', '--force', '--volumes', ...containers);
  containers = [];
});
afterAll(() => engine.run(['docker', 'rmi', image]));

/** Resolves with the name of the container. `options` are those of `docker run`. */
async function start(options: readonly string[], ...words: readonly string[]): Promise<string> {
  const name = uniqueName();
  containers.push(name);
  const run = ['run', '--detach', '--name', name, '--health-interval=1s', ...options];
  await engine.docker(...run, image, ...words);
  return name;
}

async function logOf(container: string): Promise<string> {
  const { stdout, stderr } = await engine.run(['docker', 'logs', container]);
  return stdout + stderr;
}

const untilLogged = (container: string, text: string): Promise<void> =>
  until(`the log has "${text}"`, async () => (await logOf(container)).includes(text));

const untilHealthy = (container: string): Promise<void> =>
  until('the container is healthy', async () => {
    const status = await engine.docker('inspect', '--format={{.State.Health.Status}}', container);
    return status.trim() === 'healthy';
  });

async function putThroughPublishedPort(container: string): Promise<number | null> {
  const address = (await engine.docker('port', container, '8080')).trim();
  const put = ['curl', '--fail', '--request', 'PUT', '--data', 'hello'];
  return (await engine.run([...put, `http://${address}/api/v1/keys/greeting`])).code;
}

const PUBLISH = '--publish=127.0.0.1::8080';

const ISOLATED = '--env=KVSTORE_ISOLATED_NETWORK=true';

test('start is refused without credentials, and names the variable', async () => {
  const { code, stderr } = await engine.run(['docker', 'run', '--rm', image, 'start']);
  expect([code, stderr]).toEqual([1, expect.stringContaining('KVSTORE_ISOLATED_NETWORK=true')]);
});

test('start serves the published port as any user of the group root', async () => {
  const container = await start([PUBLISH, ISOLATED, '--user=1234:0', '--volume=/data'], 'start');
  await untilHealthy(container);
  expect(await putThroughPublishedPort(container)).toBe(0);
  expect(await engine.docker('exec', container, 'kvstore', 'get', 'greeting')).toContain('hello');
  await engine.docker('stop', container);
  expect(await engine.docker('inspect', '--format={{.State.ExitCode}}', container)).toBe('0\n');
});

test.each([
  ['without arguments', [], []],
  ['with --entrypoint kvstore', ['--entrypoint=kvstore'], ['start']],
])('%s, a node stays on loopback and names the command that works', async (_, options, words) => {
  const container = await start([PUBLISH, ...options], ...words);
  await untilLogged(container, '--volume kvstore:/data kvstore start');
  expect(await logOf(container)).not.toContain('curl');
  expect(await putThroughPublishedPort(container)).not.toBe(0);
  await untilHealthy(container);
});

test('the health check finds a moved metrics port, and fails when nothing listens there', async () => {
  const container = await start([ISOLATED], 'start', '--metrics-port=0');
  await untilHealthy(container);
  const check = 'echo 127.0.0.1 2112 >/dev/shm/kvstore-probe; kvstore-healthcheck';
  expect((await engine.run(['docker', 'exec', container, 'sh', '-c', check])).code).toBe(1);
});

test('the consumer waits for a gateway, and is healthy although it is not a server', async () => {
  const store = await start([], '--eval', 'setInterval(() => {}, 1000)');
  const consumer = await start([`--network=container:${store}`], 'examples/nest-consumer.mjs');
  await untilHealthy(consumer);
  await engine.docker('exec', '--detach', store, 'kvstore', 'start');
  await untilLogged(consumer, 'successfully started');
  await engine.docker('exec', store, 'kvstore', 'put', 'greeting', 'hello');
  await untilLogged(consumer, 'put greeting hello');
});

test('the consumer reports a refusal in one line', async () => {
  // Any file with one long line will do as a token.
  const token = '--env=KVSTORE_AUTH_TOKEN_FILE=/proc/sys/kernel/random/boot_id';
  const store = await start([token], 'start');
  await untilHealthy(store);
  const run = ['docker', 'run', '--rm', `--network=container:${store}`, image];
  const { code, stdout, stderr } = await engine.run([...run, 'examples/nest-consumer.mjs']);
  expect(code).toBe(1);
  expect((stdout + stderr).trim().split('\n')).toEqual([
    expect.stringContaining('Cannot add the sink'),
  ]);
});

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  version: string;
};

test.each([
  [['--version'], version],
  [['--help'], 'Usage: kvstore'],
  [['docs'], 'recovery'],
  [['dist/cli/main.js', '--version'], version],
  [['--no-warnings', 'dist/recover/main.js', '--help'], 'Usage: kvstore recover'],
  [
    ['-e', 'console.log(fs.readFileSync("LICENSE", "utf8"))'],
    readFileSync(join(root, 'LICENSE'), 'utf8'),
  ],
])('the arguments %j reach kvstore or Node.js', async (words, output) => {
  expect(await engine.docker('run', '--rm', image, ...words)).toContain(output);
});

test('every user can read every file of the product, and only root can change one', async () => {
  const wrong = ['!', '-type', 'l', '(', '!', '-perm', '-o=r', '-o', '-perm', '/go=w', ')'];
  expect(await engine.docker('run', '--rm', '--entrypoint=find', image, '/app', ...wrong)).toBe('');
});
