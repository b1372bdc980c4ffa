/** A region that loses its disks and is started with the same command, with the installed package. */
import { rmSync } from 'node:fs';
import { eventually, freePort } from '@kvstore/testing';
import { type ProcessRegion, startRegions } from '../support/clusters/regions.ts';
import { installedPackage, runInstalled } from '../support/installed-package.ts';
import type { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();
let east: ProcessRegion;
let west: ProcessRegion;

beforeEach(async () => {
  const program = [(await installedPackage()).kvstore, 'start'] as const;
  // Each region keeps its port, and reaches its peer without a proxy.
  const regionAt = (port: number, peerPort: number) => {
    const args = ['--http-port', String(port), '--mirror-peer', `http://127.0.0.1:${peerPort}`];
    return { node: { program, args } };
  };
  const [one, other] = [await freePort(), await freePort()];
  [east, west] = await startRegions(directory.path, [regionAt(one, other), regionAt(other, one)]);
  expect(await put(east)).toBe('OK');
  await run(west, 'mirror follow --wait');
});

/** Returns the answer to a client that has kept writing since before the start. */
async function wipe(region: ProcessRegion): Promise<string> {
  await region.kill();
  rmSync(region.dataDir, { recursive: true });
  let answer = '';
  const isAnswered = async () => {
    answer = await put(region).catch(() => '');
    // A node that is still starting answers NO_LEADER, and has written nothing.
    return answer !== '' && answer !== 'NO_LEADER';
  };
  await Promise.all([region.start(), eventually('a write is answered', isAnswered)]);
  return answer;
}

async function put({ url }: ProcessRegion): Promise<string> {
  const answer = await fetch(`${url}/api/v1/keys/colour`, { method: 'PUT', body: 'blue' });
  return ((await answer.json()) as { code?: string }).code ?? 'OK';
}

async function run({ url }: ProcessRegion, words: string): Promise<string> {
  const result = await runInstalled(words.split(' '), { KVSTORE_ENDPOINTS: url });
  expect(result).toMatchObject({ code: 0 });
  return result.output;
}

function untilAlarm(region: ProcessRegion, value: 0 | 1): Promise<void> {
  const node = region.process as Member;
  const line = `\nkvstore_gateway_mirror_two_primaries ${value}`;
  return eventually(
    () => `the alarm is ${value}: ${node.output}`,
    async () => (await node.metricsPage()).includes(line),
  );
}

const untilAlarms = (value: 0 | 1) =>
  Promise.all([untilAlarm(east, value), untilAlarm(west, value)]);

test('a wiped standby takes no write, and both regions raise the alarm until it follows', async () => {
  expect(await wipe(west)).toBe('NOT_PRIMARY');
  await untilAlarms(1);
  expect(await run(west, 'status')).toContain('Run `kvstore mirror follow` here');
  expect(await put(east)).toBe('OK');
  await run(west, 'mirror follow --wait');
  await untilAlarms(0);
  expect(await run(west, 'get colour --consistency eventual')).toContain('blue');
});

test('a wiped primary takes no write, and follows its promoted standby', async () => {
  expect(await wipe(east)).toBe('NOT_PRIMARY');
  await untilAlarm(east, 1);
  await run(west, 'mirror promote --force');
  await run(east, 'mirror follow --wait');
  await untilAlarms(0);
  expect(await run(east, 'get colour --consistency eventual')).toContain('blue');
});

test('the primary does not yield to a wiped region that is promoted by force', async () => {
  await run(west, 'mirror promote');
  expect(await wipe(east)).toBe('NOT_PRIMARY');
  await untilAlarms(1);
  await run(east, 'mirror promote --force');
  await eventually('west has seen it', async () =>
    (await run(west, 'status')).includes('primary too'),
  );
  expect([await put(east), await put(west)]).toEqual(['OK', 'OK']);
});

test('a new store whose peer hangs takes writes, and both raise the alarm when they meet', async () => {
  east.signal('SIGSTOP');
  expect(await wipe(west)).toBe('OK');
  east.signal('SIGCONT');
  await untilAlarms(1);
  expect(await put(west)).toBe('OK');
});
