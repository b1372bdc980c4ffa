/** Runs a cluster of stand-in processes under a real supervisor, and kills them with real signals. */
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { eventually, longTest, needsLinux } from '@kvstore/testing';
import { mountTmpfs } from '../../../../test/support/host/tmpfs.ts';
import { askSupervisor, type ControlRequest } from './control-socket.ts';
import {
  ClusterHarness,
  isAlive,
  livingPids,
  type SupervisorProcess,
} from '../cli/cluster-command.test-support.ts';
import { freeBase } from './free-ports.test-support.ts';

let harness: ClusterHarness;

beforeEach(() => {
  harness = new ClusterHarness();
});
afterEach(() => harness.end());

const pidsOf = (supervisor: SupervisorProcess): readonly number[] =>
  supervisor.state().processes.map(({ pid }) => pid as number);

async function restarted(supervisor: SupervisorProcess, name: string, before: number | null) {
  await eventually(`${name} runs again`, () => {
    const { pid } = supervisor.entry(name);
    return pid !== before;
  });
}

describe('a cluster', () => {
  test('runs eight processes in separate process groups, listed in cluster.json before it is ready', async () => {
    harness.behave('gateway-1', 'not-ready');
    const supervisor = harness.start('--nodes', '3');
    const { processes, gateways, nats, supervisor_pid } = await supervisor.spawned();
    expect(supervisor_pid).toBe(supervisor.pid);
    expect(processes.map(({ name, app, node, state }) => [name, app, node, state])).toEqual([
      ['nats-1', 'nats', null, 'running'],
      ['consensus-1', 'consensus', 'node-1', 'running'],
      ['consensus-2', 'consensus', 'node-2', 'running'],
      ['consensus-3', 'consensus', 'node-3', 'running'],
      ['storage-1', 'storage', 'node-1', 'running'],
      ['storage-2', 'storage', 'node-2', 'running'],
      ['storage-3', 'storage', 'node-3', 'running'],
      ['gateway-1', 'gateway', null, 'running'],
    ]);
    const first = processes[0]!;
    expect(nats).toEqual([
      { name: 'nats-1', url: expect.any(String), pid: first.pid, log: first.log },
    ]);
    for (const { pid, log, exit } of processes) {
      // This process group exists only if the process is a group leader.
      const group = -(pid as number);
      expect(process.kill(group, 0)).toBe(true);
      expect(exit).toBeNull();
      expect(log.startsWith(harness.dataDir)).toBe(true);
    }
    harness.behave('gateway-1', '');
    await supervisor.ready();
    expect((await fetch(`${gateways[0]!.http}/readyz`)).status).toBe(200);
  });

  longTest()('keeps its secrets over starts, for its owner only', async () => {
    const secrets = (): Record<string, string> => {
      const passwords = readdirSync(join(harness.dataDir, 'cluster/passwords')).map((name) =>
        join('cluster/passwords', name),
      );
      const files = ['cluster-secret', 'cluster/nats-1.conf', ...passwords];
      for (const file of files)
        expect(statSync(join(harness.dataDir, file)).mode & 0o777).toBe(0o600);
      return Object.fromEntries(
        ['cluster-secret', ...passwords].map((file) => [
          file,
          readFileSync(join(harness.dataDir, file), 'utf8'),
        ]),
      );
    };
    const first = harness.start();
    await first.ready();
    const before = secrets();
    expect(Object.keys(before)).toHaveLength(5);
    expect(new Set(Object.values(before)).size).toBe(5);
    first.signal('SIGTERM');
    await first.finished;
    await harness.start().ready();
    expect(secrets()).toEqual(before);
  });

  longTest()('neither opens a debugger on SIGUSR1, nor ends on SIGUSR2', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) {
      supervisor.signal(signal);
      await eventually(`${signal} is reported`, () =>
        supervisor.err.includes(`${signal} has no effect`),
      );
    }
    expect(pidsOf(supervisor).every(isAlive)).toBe(true);
    expect(supervisor.err).not.toMatch(/Debugger|inspector/);
  });

  test('stops its services before the bus, and leaves no process running', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const pids = pidsOf(supervisor);
    supervisor.signal('SIGINT');
    // npm sends the same Ctrl-C a second time.
    supervisor.signal('SIGINT');
    expect((await supervisor.finished).code).toBe(0);
    expect(pids.filter(isAlive)).toEqual([]);
    expect(harness.stopOrder).toEqual(['gateway-1', 'storage-1', 'consensus-1', 'nats-1']);
    expect(supervisor.state().processes.every(({ state }) => state === 'exited')).toBe(true);
    expect((await harness.command('status')).code).toBe(1);
  });

  longTest()('goes on while cluster.json cannot be written, which then follows', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const next = join(harness.dataDir, 'cluster.json.new');
    rmSync(next);
    mkdirSync(next);
    const before = supervisor.entry('storage-1').pid as number;
    process.kill(before, 'SIGKILL');
    await eventually('the failure is reported', () => supervisor.err.includes('is out of date'));
    expect(supervisor.entry('storage-1').pid).toBe(before);
    rmdirSync(next);
    await restarted(supervisor, 'storage-1', before);
    await supervisor.ready();
  });

  longTest()(
    'rotates a 16 MB log, both for a running nats-server and for a starting process',
    async () => {
      const supervisor = harness.start();
      const { processes } = await supervisor.ready();
      const grow = (name: string): string => {
        const { log } = supervisor.entry(name);
        writeFileSync(log, Buffer.alloc(16 * 1024 * 1024, `${name}\n`), { flag: 'a' });
        return log;
      };
      // A running service rotates its own log.
      const natsLog = grow('nats-1');
      await eventually('it is rotated', () => existsSync(`${natsLog}.1`));
      const events = join(harness.dataDir, 'events');
      await eventually('nats-1 reopens its log', () => existsSync(events));
      expect(harness.stopOrder).toEqual(['nats-1 reopens its log']);
      expect(supervisor.state().processes).toEqual(processes);

      await harness.command('stop', 'gateway-1');
      const log = grow('gateway-1');
      await harness.command('start', 'gateway-1');
      expect(statSync(`${log}.1`).size).toBeGreaterThanOrEqual(16 * 1024 * 1024);
      expect(supervisor.entry('gateway-1').state).toBe('running');
    },
  );

  longTest()('is killed by a second Ctrl-C while something does not end', async () => {
    harness.behave('storage-1', 'deaf');
    const supervisor = harness.start();
    await supervisor.ready();
    const pids = pidsOf(supervisor);
    await eventually('it has ended', () => {
      supervisor.signal('SIGINT');
      return supervisor.hasEnded;
    });
    expect((await supervisor.finished).code).toBe(1);
    expect(pids.filter(isAlive)).toEqual([]);
  });

  longTest()('keeps the number of nodes that it was founded with', async () => {
    const first = harness.start('--nodes', '3');
    await first.ready();
    first.signal('SIGTERM');
    await first.finished;
    const { code, err } = await harness.start('--nodes', '5').finished;
    expect(code).toBe(1);
    expect(err).toMatch(/^.* holds a cluster of 3 nodes: leave --nodes out.*`add`.*\n$/);
  });

  longTest()(
    'spawns processes of a node that is added to it, and has it at the next start',
    async () => {
      const first = harness.start('--nodes', '3');
      await first.ready();
      const added = await askSupervisor(join(harness.dataDir, 'cluster'), {
        kind: 'add-node',
        name: undefined,
        replaces: undefined,
      });
      expect(added).toMatchObject({ kind: 'done', node: 'node-4' });
      expect(first.entry('consensus-4')).toMatchObject({ node: 'node-4', state: 'running' });
      expect(first.entry('storage-4')).toMatchObject({ node: 'node-4', state: 'running' });
      const config = readFileSync(join(harness.dataDir, 'cluster/nats-1.conf'), 'utf8');
      expect(config).toContain('"consensus-node-4"');
      mkdirSync(join(harness.dataDir, 'node-2'));
      first.signal('SIGTERM');
      await first.finished;

      const second = harness.start();
      await second.ready();
      const ask = (kind: 'add-node' | 'remove-node', name: string) =>
        askSupervisor(join(harness.dataDir, 'cluster'), { kind, name, replaces: undefined });
      expect(await ask('remove-node', 'node-2')).toMatchObject({ kind: 'done' });
      expect(second.state().processes.map(({ name }) => name)).toEqual([
        'nats-1',
        'consensus-1',
        'consensus-3',
        'consensus-4',
        'storage-1',
        'storage-3',
        'storage-4',
        'gateway-1',
      ]);
      expect(readdirSync(join(harness.dataDir, 'removed'))).toEqual([
        expect.stringMatching(/^node-2-/),
      ]);
      for (const [kind, name, reason] of [
        ['add-node', 'node-2', /names are never reused: add node-5/],
        ['add-node', 'consensus-1', /is not a node/],
        ['remove-node', 'node-2', /there is no node-2; there are node-1, node-3, node-4/],
      ] as const) {
        expect(await ask(kind, name)).toMatchObject({
          kind: 'refused',
          reason: expect.stringMatching(reason) as string,
        });
      }
    },
  );

  longTest()(
    'tells Prometheus where each process of each member is, over changes and starts',
    async () => {
      const targets = () =>
        (
          JSON.parse(readFileSync(join(harness.dataDir, 'prometheus.json'), 'utf8')) as {
            readonly targets: readonly string[];
            readonly labels: Readonly<Record<string, string>>;
          }[]
        ).map((each) => [...each.targets, each.labels['node'], each.labels['instance']]);
      const expected = (supervisor: SupervisorProcess) =>
        supervisor
          .state()
          .processes.filter(({ metrics }) => metrics !== null)
          .map(({ name, node, metrics }) => [
            new URL(metrics as string).host,
            node ?? undefined,
            name,
          ]);
      const ask = (request: ControlRequest) =>
        askSupervisor(join(harness.dataDir, 'cluster'), request);
      const first = harness.start('--nodes', '3');
      await first.ready();
      expect(targets()).toHaveLength(7);
      expect(targets()).toEqual(expected(first));
      await ask({ kind: 'add-node', name: undefined, replaces: undefined });
      await ask({ kind: 'remove-node', name: 'node-2' });
      expect(targets().map(([, , name]) => name)).toContain('storage-4');
      expect(targets()).toEqual(expected(first));
      first.signal('SIGTERM');
      await first.finished;
      const second = harness.start();
      await second.ready();
      expect(targets()).toEqual(expected(second));
    },
  );

  const gateways = (supervisor: SupervisorProcess) =>
    supervisor.state().gateways.map(({ name }) => name);

  longTest()('takes a gateway in, and lets it go', async () => {
    const config = () => readFileSync(join(harness.dataDir, 'cluster/nats-1.conf'), 'utf8');
    const supervisor = harness.start();
    await supervisor.ready();
    const added = await harness.command('add', 'gateway');
    const [, second] = supervisor.state().gateways;
    expect(added).toMatchObject({ code: 0, err: '' });
    expect(added.out).toContain(
      `gateway-2 is ready  REST ${second!.http}  gRPC ${second!.grpc}  metrics ${supervisor.entry('gateway-2').metrics}\n`,
    );
    expect(config()).toContain('"gateway-gateway-2"');

    expect(await harness.command('remove', 'gateway-2')).toMatchObject({ code: 0, err: '' });
    expect(harness.stopOrder).toEqual(['gateway-2 leaves', 'gateway-2']);
    expect(config()).not.toContain('"gateway-gateway-2"');
    expect(supervisor.state().processes.map(({ name }) => name)).not.toContain('gateway-2');
    // Repeating the removal succeeds, because the first response may have been lost.
    expect(await harness.command('remove', 'gateway-2')).toMatchObject({ code: 0 });
  });

  longTest()('keeps its gateways at the next start, unless --gateways is given', async () => {
    let supervisor = harness.start();
    await supervisor.ready();
    await askSupervisor(join(harness.dataDir, 'cluster'), {
      kind: 'add-gateway',
      name: 'gateway-3',
    });
    supervisor.signal('SIGTERM');
    await supervisor.finished;

    supervisor = harness.start();
    await supervisor.ready();
    expect(gateways(supervisor)).toEqual(['gateway-1', 'gateway-3']);
    for (const [words, reason] of [
      ['remove gateway-2', 'there is no gateway-2; there are gateway-1, gateway-3'],
      [
        'add gateway-17',
        '"gateway-17" is not a gateway: gateways are called gateway-1 to gateway-16',
      ],
    ] as const) {
      const refused = await harness.command(...words.split(' '));
      expect(refused).toEqual({ code: 1, out: '', err: `kvstore: ${reason}\n` });
    }
    supervisor.signal('SIGTERM');
    await supervisor.finished;

    supervisor = harness.start('--gateways', '2');
    await supervisor.ready();
    expect(gateways(supervisor)).toEqual(['gateway-1', 'gateway-2']);
    supervisor.signal('SIGTERM');
    await supervisor.finished;
    supervisor = harness.start();
    await supervisor.ready();
    expect(gateways(supervisor)).toEqual(['gateway-1']);
    const { code, err } = await harness.command('remove', 'gateway-1');
    expect(code).toBe(1);
    expect(err).toContain('gateway-1 is the only gateway');
  });

  longTest()('goes on with a gateway that was begun, and has at most 16', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const ask = (request: ControlRequest) =>
      askSupervisor(join(harness.dataDir, 'cluster'), request);
    const add = () => ask({ kind: 'add-gateway', name: undefined });
    harness.behave('nats-1', 'stale');
    expect(await add()).toMatchObject({ kind: 'refused' });
    harness.behave('nats-1', '');
    expect(await add()).toMatchObject({ gateway: 'gateway-2' });
    expect(await add()).toMatchObject({ gateway: 'gateway-2' });
    for (let number = 2; number <= 16; number++) {
      const name = `gateway-${number}`;
      expect(await add()).toMatchObject({ gateway: name });
      await ask({ kind: 'gateway-added', name });
    }
    expect(await add()).toMatchObject({
      kind: 'refused',
      reason: 'there are 16 gateways already, which is the maximum',
    });
  });

  longTest()(
    'says whose port is in use when a gateway is added, and takes the next one by its name',
    async () => {
      const base = await freeBase();
      const port = base + 1;
      const other = createServer().listen(port, '127.0.0.1');
      await once(other, 'listening');
      const supervisor = harness.start('--http-port', String(base));
      await supervisor.ready();
      const { code, err } = await harness.command('add', 'gateway');
      expect(code).toBe(1);
      expect(err).toContain(`gateway-2 would get port ${port}, which is not free`);
      other.close();
      expect(await harness.command('add', 'gateway')).toMatchObject({ code: 0 });
      expect(supervisor.state().gateways[1]?.http).toBe(`http://127.0.0.1:${port}`);
    },
  );

  longTest()(
    'goes on with a node that was begun, and is asked for another one only when that has its end',
    async () => {
      let supervisor = harness.start('--nodes', '3');
      await supervisor.ready();
      const ask = (request: ControlRequest) =>
        askSupervisor(join(harness.dataDir, 'cluster'), request);
      const add = (replaces?: string) => ask({ kind: 'add-node', name: undefined, replaces });
      harness.behave('nats-1', 'stale');
      expect(await add()).toMatchObject({
        kind: 'refused',
        reason: expect.stringContaining('did not load its new configuration') as string,
      });
      harness.behave('nats-1', '');
      expect(await add()).toMatchObject({ node: 'node-4' });
      expect(supervisor.entry('consensus-4').state).toBe('running');
      expect(await add('node-2')).toMatchObject({ node: 'node-5' });
      expect(await ask({ kind: 'node-added', name: 'node-4' })).toMatchObject({ kind: 'done' });
      supervisor.signal('SIGTERM');
      await supervisor.finished;

      supervisor = harness.start();
      await supervisor.ready();
      expect(await add('node-2')).toMatchObject({ node: 'node-5' });
      expect(await add()).toMatchObject({ node: 'node-6' });
      mkdirSync(join(harness.dataDir, 'node-2'));
      harness.behave('nats-1', 'stale');
      expect(await ask({ kind: 'remove-node', name: 'node-2' })).toMatchObject({ kind: 'refused' });
      harness.behave('nats-1', '');
      expect(await ask({ kind: 'remove-node', name: 'node-2' })).toMatchObject({ kind: 'done' });
      expect(existsSync(join(harness.dataDir, 'node-2'))).toBe(false);
      expect(await add('node-2')).toMatchObject({
        kind: 'refused',
        reason: expect.stringContaining('there is no node-2; there are node-1, node-3') as string,
      });
    },
  );

  longTest().each([
    ['a mount of its own', 'EBUSY', () => mountTmpfs(join(harness.dataDir, 'node-1'), 'size=1m')],
    [
      'in a directory that takes no other',
      'EEXIST',
      () => {
        writeFileSync(join(harness.dataDir, 'removed'), '');
        return { unmount: () => rmSync(join(harness.dataDir, 'removed')) };
      },
    ],
  ])(
    'removes a node whose folder is %s, says that its data stays, and can be asked again',
    async (_, code, hinder) => {
      const supervisor = harness.start('--nodes', '3');
      await supervisor.ready();
      const remove = () =>
        askSupervisor(join(harness.dataDir, 'cluster'), { kind: 'remove-node', name: 'node-1' });
      const folder = join(harness.dataDir, 'node-1');
      mkdirSync(folder);
      const hindrance = hinder();
      try {
        writeFileSync(join(folder, 'data'), '');
        const data = `its data stays in ${folder}, which cannot be moved (${code}) and must be removed manually`;
        expect(await remove()).toMatchObject({ kind: 'done', data });
        expect(await remove()).toMatchObject({ kind: 'done', data });
      } finally {
        hindrance.unmount();
      }
      expect(await remove()).toMatchObject({ data: 'its data is kept below removed/' });
      expect(existsSync(folder)).toBe(false);
      expect(supervisor.state().processes).toHaveLength(6);
      expect(pidsOf(supervisor).every(isAlive)).toBe(true);
    },
  );

  longTest()(
    'goes on when a command meets a file that cannot be written, and the command is given again',
    async () => {
      const supervisor = harness.start('--nodes', '3');
      await supervisor.ready();
      const pids = pidsOf(supervisor);
      const add = () =>
        askSupervisor(join(harness.dataDir, 'cluster'), {
          kind: 'add-node',
          name: undefined,
          replaces: undefined,
        });
      for (const file of ['nats-1.conf.new', 'members.json.new']) {
        const path = join(harness.dataDir, 'cluster', file);
        mkdirSync(path);
        expect(await add()).toMatchObject({
          kind: 'refused',
          reason: expect.stringMatching(
            /^add-node failed, and can be run again: EISDIR: /,
          ) as string,
        });
        expect(supervisor.err).toContain('add-node failed, and can be run again: EISDIR: ');
        rmdirSync(path);
      }
      // An empty disk that was mounted for the node does not count as data.
      mkdirSync(join(harness.dataDir, 'node-4/lost+found'), { recursive: true });
      rmSync(join(harness.dataDir, 'logs/nats-1.log'));
      expect(await add()).toMatchObject({ kind: 'done', node: 'node-4' });
      expect(supervisor.entry('storage-4').state).toBe('running');
      expect(pids.every(isAlive)).toBe(true);
    },
  );

  longTest()('ends in order also when its files were taken away', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const pids = pidsOf(supervisor);
    rmSync(join(harness.dataDir, 'cluster'), { recursive: true });
    supervisor.signal('SIGTERM');
    expect((await supervisor.finished).code).toBe(0);
    expect(pids.filter(isAlive)).toEqual([]);
  });

  longTest()('does not start when a port is in use, and says which of whom', async () => {
    const other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    const { port } = other.address() as AddressInfo;
    const { code, err } = await harness.start('--http-port', String(port)).finished;
    other.close();
    expect(code).toBe(1);
    expect(err).toBe(
      `port ${port} of gateway-1 is in use: stop the other process or choose another --http-port\n`,
    );
    expect(existsSync(join(harness.dataDir, 'cluster.json'))).toBe(false);
  });

  longTest()('refuses a second supervisor, and goes on', async () => {
    const first = harness.start();
    await first.ready();
    const { code, err } = await harness.start().finished;
    expect(code).toBe(1);
    expect(err).toMatch(
      new RegExp(`^a cluster runs on .* already \\(pid ${first.pid}\\): stop it.*\n$`),
    );
    expect(pidsOf(first).every(isAlive)).toBe(true);
    expect((await harness.command('status')).code).toBe(0);
  });
});

describe('a process that is killed', () => {
  test('is restarted, and cluster.json is never partly written', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    for (const name of ['consensus-1', 'nats-1', 'consensus-1']) {
      const before = supervisor.entry(name).pid as number;
      process.kill(before, 'SIGKILL');
      await eventually('it is gone', () => {
        const { pid, state, exit } = supervisor.entry(name);
        if (pid === before && state === 'exited') expect(exit).toBe('SIGKILL');
        return pid !== before || state === 'exited';
      });
      await restarted(supervisor, name, before);
      expect(supervisor.entry(name)).toMatchObject({ state: 'running', exit: null });
    }
    const { nats } = supervisor.state();
    expect(nats[0]!.pid).toBe(supervisor.entry('nats-1').pid);
  });

  longTest()('stays dead with --no-restart, until it is started', async () => {
    const supervisor = harness.start('--no-restart');
    await supervisor.ready();
    const before = supervisor.entry('storage-1').pid as number;
    process.kill(before, 'SIGKILL');
    await eventually('told', () => supervisor.err.includes('storage-1'));
    expect(supervisor.entry('storage-1')).toMatchObject({
      pid: before,
      state: 'exited',
      exit: 'SIGKILL',
    });
    const started = await harness.command('start', 'storage-1');
    const { pid } = supervisor.entry('storage-1');
    expect(started).toEqual({ code: 0, out: `storage-1 runs, pid ${pid}\n`, err: '' });
    expect(isAlive(pid as number)).toBe(true);
  });

  longTest()('by a startup error has its own error message reported once', async () => {
    harness.behave('consensus-1', 'start-error');
    const supervisor = harness.start();
    await supervisor.ready();
    const starts = (): number =>
      readFileSync(join(harness.dataDir, 'logs/consensus-1.log'), 'utf8').split('starting').length;
    await eventually('a third start', () => starts() > 3);
    expect(supervisor.err).toBe(
      'consensus-1 cannot start; restarting it: kvstore: the port 1 is in use.\n',
    );
  });
});

describe('from another terminal', () => {
  test('a process is stopped, stays stopped, and is started again', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const before = supervisor.entry('storage-1').pid as number;
    expect(await harness.command('stop', 'storage-1')).toEqual({
      code: 0,
      out: 'storage-1 has ended\n',
      err: '',
    });
    expect(isAlive(before)).toBe(false);
    const refused = await harness.command('stop', 'storage-1');
    expect(refused).toEqual({ code: 1, out: '', err: 'kvstore: storage-1 is not running\n' });
    expect(supervisor.entry('storage-1')).toMatchObject({ state: 'exited', exit: 0 });
    expect((await harness.command('start', 'storage-1')).code).toBe(0);
    expect(isAlive(supervisor.entry('storage-1').pid as number)).toBe(true);
  });

  longTest()('a name that is running or unknown is an error that says so', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const { pid } = supervisor.entry('storage-1');
    expect(await harness.command('start', 'storage-1')).toEqual({
      code: 1,
      out: '',
      err: `kvstore: storage-1 is running (pid ${pid})\n`,
    });
    expect(await harness.command('stop', 'storage-2')).toEqual({
      code: 1,
      out: '',
      err: 'kvstore: there is no process "storage-2"; there are nats-1, consensus-1, storage-1, gateway-1\n',
    });
  });

  test('status shows every process; without a cluster it fails with a one-line error', async () => {
    const none = await harness.command('status');
    expect(none.code).toBe(1);
    expect(none.err).toMatch(/^kvstore: no cluster runs on .*\n$/);
    const supervisor = harness.start();
    const { gateways } = await supervisor.ready();
    const { code, out } = await harness.command('status');
    expect(code).toBe(0);
    const lines = out.trim().split('\n');
    expect(lines.map((line) => line.split(/\s+/)[0])).toEqual([
      'NAME',
      'nats-1',
      'consensus-1',
      'storage-1',
      'gateway-1',
    ]);
    const { pid } = supervisor.entry('gateway-1');
    expect(lines.at(-1)).toBe(
      `gateway-1    gateway    -       ${pid}  running  ${gateways[0]!.http}`,
    );
  });

  longTest()(
    'wait returns when the cluster is ready, and says by its exit code when not',
    async () => {
      const none = await harness.command('wait', '--timeout', '0');
      expect(none).toMatchObject({ code: 3, out: '' });
      expect(none.err).toMatch(/^kvstore: no cluster runs on .* after 0 s\n$/);

      harness.behave('gateway-1', 'not-ready');
      const waiting = harness.command('wait');
      const supervisor = harness.start();
      await supervisor.spawned();
      await eventually('the gateway answers', async () => {
        const { code, err } = await harness.command('wait', 'gateway-1', '--timeout', '0');
        expect(code).toBe(2);
        return err === 'kvstore: not ready after 0 s: gateway-1: there is no leader\n';
      });
      harness.behave('gateway-1', '');
      expect(await waiting).toEqual({ code: 0, out: 'ready: the cluster\n', err: '' });
      expect(await harness.command('wait', 'storage-2')).toEqual({
        code: 1,
        out: '',
        err: 'kvstore: there is no node or process "storage-2"; valid names are node-1, nats-1, consensus-1, storage-1, gateway-1\n',
      });
    },
  );

  longTest()('a data directory of any length is reached', async () => {
    const deep = new ClusterHarness(join('x'.repeat(100), 'y'.repeat(100)));
    try {
      await deep.start().ready();
      expect((await deep.command('status')).code).toBe(0);
    } finally {
      await deep.end();
    }
  });
});

describe('a supervisor that is killed', () => {
  beforeAll(needsLinux);

  /** Returns NaN if no sentinel is running at the moment. */
  const sentinelOf = (pid: number): number => {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
    return Number(
      children.find((child) => argumentsOf(child).includes('kvstore-cluster-sentinel')),
    );
  };
  /** Empty when the process has ended since it was listed. */
  const argumentsOf = (pid: string): string => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    } catch {
      return '';
    }
  };

  test('takes its children with it, and a new supervisor can start', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const pids = [...pidsOf(supervisor), sentinelOf(supervisor.pid)];
    supervisor.signal('SIGKILL');
    await eventually('all are gone', () => !pids.some(isAlive));
    expect((await harness.command('status')).code).toBe(1);
    const next = harness.start();
    await next.ready();
    expect(next.err).toBe('');
  });

  longTest()('takes its children with it when its sentinel was killed before', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const pids = pidsOf(supervisor);
    const sentinel = sentinelOf(supervisor.pid);
    process.kill(sentinel, 'SIGKILL');
    await eventually('another sentinel', () => {
      const now = sentinelOf(supervisor.pid);
      return now !== sentinel && !Number.isNaN(now);
    });
    supervisor.signal('SIGKILL');
    await eventually('all are gone', () => !pids.some(isAlive));
  });

  longTest()('together with its sentinel leaves children that the next one ends', async () => {
    const supervisor = harness.start();
    await supervisor.ready();
    const pids = pidsOf(supervisor);
    supervisor.signal('SIGSTOP');
    process.kill(sentinelOf(supervisor.pid), 'SIGKILL');
    supervisor.signal('SIGKILL');
    await supervisor.finished;
    expect(livingPids(harness.dataDir)).toHaveLength(4);
    const next = harness.start();
    await next.ready();
    expect(pids.filter(isAlive)).toEqual([]);
    expect(next.err).toBe(
      'killed processes left over from an earlier start: nats-1, consensus-1, storage-1, gateway-1\n',
    );
  });
});
