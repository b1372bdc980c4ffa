/** A region that loses its disks and is started with the same command, with the installed package. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { installedPackage, runInstalled } from '../support/installed-package.ts';
import { killLeftovers, NodeProcess } from '../support/node-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

let directory: ReturnType<typeof temporaryDirectory>;
let east: Region;
let west: Region;

class Region {
  node!: NodeProcess;
  readonly #port: number;
  readonly #peerPort: number;

  constructor(port: number, peerPort: number) {
    this.#port = port;
    this.#peerPort = peerPort;
  }

  async startEmpty(): Promise<void> {
    const dataDir = join(directory.path, String(this.#port));
    rmSync(dataDir, { recursive: true, force: true });
    mkdirSync(dataDir);
    this.node = await NodeProcess.start({
      dataDir,
      program: [(await installedPackage()).kvstore, 'start'],
      args: [
        '--http-port',
        String(this.#port),
        '--mirror-peer',
        `http://127.0.0.1:${this.#peerPort}`,
      ],
    });
  }

  /** Returns the answer to a client that has kept writing since before the start. */
  async wipe(): Promise<string> {
    await this.node.kill();
    let answer = '';
    const isAnswered = async () => {
      answer = await this.put().catch(() => '');
      // A node that is still starting answers NO_LEADER, and has written nothing.
      return answer !== '' && answer !== 'NO_LEADER';
    };
    await Promise.all([this.startEmpty(), eventually('a write is answered', isAnswered)]);
    return answer;
  }

  async put(): Promise<string> {
    const answer = await fetch(this.node.url('colour'), { method: 'PUT', body: 'blue' });
    return ((await answer.json()) as { code?: string }).code ?? 'OK';
  }

  async run(words: string): Promise<string> {
    const result = await runInstalled(words.split(' '), { KVSTORE_ENDPOINTS: this.node.rest });
    expect(result).toMatchObject({ code: 0 });
    return result.output;
  }

  untilAlarm(value: 0 | 1): Promise<void> {
    return eventually(
      () => `the alarm is ${value}: ${this.node.output}`,
      async () =>
        (await (await fetch(this.node.metrics)).text()).includes(
          `\nkvstore_gateway_mirror_two_primaries ${value}`,
        ),
    );
  }
}

const untilAlarms = (value: 0 | 1) => Promise.all([east.untilAlarm(value), west.untilAlarm(value)]);

beforeEach(async () => {
  directory = temporaryDirectory();
  const [one, other] = [await freePort(), await freePort()];
  [east, west] = [new Region(one, other), new Region(other, one)];
  await Promise.all([east.startEmpty(), west.startEmpty()]);
  expect(await east.put()).toBe('OK');
  await west.run('mirror follow --wait');
});

afterEach(async () => {
  await Promise.all([east.node.kill(), west.node.kill()]).finally(killLeftovers);
  directory.remove();
});

test('a wiped standby takes no write, and both regions raise the alarm until it follows', async () => {
  expect(await west.wipe()).toBe('NOT_PRIMARY');
  await untilAlarms(1);
  expect(await west.run('status')).toContain('Run `kvstore mirror follow` here');
  expect(await east.put()).toBe('OK');
  await west.run('mirror follow --wait');
  await untilAlarms(0);
  expect(await west.run('get colour')).toContain('blue');
});

test('a wiped primary takes no write, and follows its promoted standby', async () => {
  expect(await east.wipe()).toBe('NOT_PRIMARY');
  await east.untilAlarm(1);
  await west.run('mirror promote --force');
  await east.run('mirror follow --wait');
  await untilAlarms(0);
  expect(await east.run('get colour')).toContain('blue');
});

test('the primary does not yield to a wiped region that is promoted by force', async () => {
  await west.run('mirror promote');
  expect(await east.wipe()).toBe('NOT_PRIMARY');
  await untilAlarms(1);
  await east.run('mirror promote --force');
  await eventually('west has seen it', async () =>
    (await west.run('status')).includes('primary too'),
  );
  expect([await east.put(), await west.put()]).toEqual(['OK', 'OK']);
});

test('a new store whose peer hangs takes writes, and both raise the alarm when they meet', async () => {
  process.kill(east.node.pid, 'SIGSTOP');
  expect(await west.wipe()).toBe('OK');
  process.kill(east.node.pid, 'SIGCONT');
  await untilAlarms(1);
  expect(await west.put()).toBe('OK');
});
