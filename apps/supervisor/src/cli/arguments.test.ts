import { resolve } from 'node:path';
import { markCalledByKvstore } from '@kvstore/std';
import { type Command, type Environment, parseCommand } from './arguments.ts';
import { helpOf } from './help.ts';

const parse = (line: string, env: Environment = {}): Command =>
  parseCommand(
    line.split(' ').filter((word) => word !== ''),
    env,
  );

const options = (line: string, env: Environment = {}) => {
  const command = parse(line, env);
  if (command.kind !== 'run') throw new Error(command.kind);
  return command.options;
};

test('the default is three nodes, one gateway and one nats-server on the standard ports', () => {
  expect(options('')).toEqual({
    dataDir: resolve('data'),
    cluster: 'dev',
    layout: 'services',
    nodes: undefined,
    gateways: undefined,
    nats: 1,
    restart: true,
    hasClusterTls: false,
    host: '127.0.0.1',
    httpPort: 8080,
    grpcPort: 9090,
    metricsPort: 2112,
    natsPort: 4222,
  });
});

test('flags win over variables, and variables over defaults', () => {
  const env = { KVSTORE_DATA_DIR: '/a', KVSTORE_CLUSTER: 'b', KVSTORE_HTTP_PORT: '1' };
  expect(options('', env)).toMatchObject({ dataDir: '/a', cluster: 'b', httpPort: 1 });
  expect(options('--data-dir /c --cluster=d --http-port 2', env)).toMatchObject({
    dataDir: '/c',
    cluster: 'd',
    httpPort: 2,
  });
  expect(options('--nodes 5 --gateways 2 --nats=3 --no-restart --tls')).toMatchObject({
    nodes: 5,
    gateways: 2,
    nats: 3,
    restart: false,
    hasClusterTls: true,
  });
});

test('a variable that is empty counts as unset', () => {
  expect(options('', { KVSTORE_CLUSTER: '', KVSTORE_HOST: '' })).toMatchObject({
    cluster: 'dev',
    host: '127.0.0.1',
  });
});

test('~ in the data directory expands to the home folder', () => {
  const env = { HOME: '/home/ada' };
  expect(options('--data-dir=~/data', env).dataDir).toBe('/home/ada/data');
  expect(options('', { ...env, KVSTORE_DATA_DIR: '~/data' }).dataDir).toBe('/home/ada/data');
});

test('a command names its process and finds its cluster by the data directory', () => {
  expect(parse('start storage-2')).toEqual({
    kind: 'start',
    name: 'storage-2',
    dataDir: resolve('data'),
  });
  expect(parse('stop nats-1 --data-dir /d')).toEqual({
    kind: 'stop',
    name: 'nats-1',
    dataDir: '/d',
  });
  expect(parse('status', { KVSTORE_DATA_DIR: '/d' })).toEqual({ kind: 'status', dataDir: '/d' });
  expect(parse('start --help')).toEqual({ kind: 'help' });
  expect(parse('members --data-dir /d')).toEqual({ kind: 'members', dataDir: '/d' });
  expect(parse('adopt --data-dir /d')).toEqual({ kind: 'adopt', dataDir: '/d' });
  for (const name of [undefined, 'node-7']) {
    expect(parse(`add ${name ?? ''} --data-dir /d`.replace('  ', ' '))).toEqual({
      kind: 'add',
      name,
      dataDir: '/d',
    });
  }
  const wait = { kind: 'wait', dataDir: '/d' };
  expect(parse('wait --data-dir /d')).toEqual({ ...wait, names: [], timeoutMs: 120_000 });
  expect(parse('wait node-1 gateway-1 --timeout 0 --data-dir /d')).toEqual({
    ...wait,
    names: ['node-1', 'gateway-1'],
    timeoutMs: 0,
  });
  for (const kind of ['remove', 'replace', 'transfer']) {
    const expected = { kind, name: 'node-2', dataDir: '/d' };
    expect(parse(`${kind} node-2 --data-dir /d`)).toEqual(expected);
  }
});

test('gateways are added and removed with the same commands as nodes', () => {
  const dataDir = resolve('data');
  expect(parse('add gateway')).toEqual({ kind: 'add-gateway', name: undefined, dataDir });
  expect(parse('add gateway-3')).toEqual({ kind: 'add-gateway', name: 'gateway-3', dataDir });
  expect(parse('remove gateway-2')).toEqual({ kind: 'remove-gateway', name: 'gateway-2', dataDir });
});

test('a priority is a number after the node name', () => {
  const expected = { kind: 'priority', name: 'node-2', dataDir: resolve('data') };
  expect(parse('priority node-2 0')).toEqual({ ...expected, priority: 0 });
  expect(parse('priority node-2 4294967295')).toEqual({ ...expected, priority: 4_294_967_295 });
});

test.each([
  ['priority', 'priority needs the name of a node'],
  ['priority node-2', 'a priority must be an integer in 0..4294967295: none is given'],
  ['priority node-2 high', 'a priority must be an integer in 0..4294967295: not "high"'],
  [
    'priority node-2 4294967296',
    'a priority must be an integer in 0..4294967295: not "4294967296"',
  ],
  ['priority node-2 1 2', 'unexpected argument "2"'],
  ['add gateway 2', 'unexpected argument "2"'],
  ['--ndoes 3', 'there is no option --ndoes; the nearest is --nodes'],
  [
    '--cors-origins *',
    '--cors-origins is a flag of `npm start`: here, set KVSTORE_CORS_ORIGINS, which goes to every process',
  ],
  ['--node-id a', 'there is no option --node-id; the nearest is --nodes'],
  ['--no-restrat', 'there is no option --no-restrat; the nearest is --no-restart'],
  ['strat nats-1', 'unknown command "strat"; the nearest is start'],
  ['--nodes 2', 'flag --nodes has the value "2": expected 1, 3, 5 or 7'],
  ['--nats 6', 'flag --nats has the value "6": expected an integer in 1..5'],
  ['--layout node', 'flag --layout has the value "node": expected services or nodes'],
  [
    '--layout nodes --gateways 2',
    'with --layout nodes every node is a gateway: leave --gateways out, or add --layout services',
  ],
  ['--gateways 0', 'flag --gateways has the value "0": expected an integer in 1..16'],
  ['--http-port 65536', 'flag --http-port has the value "65536": expected an integer in 0..65535'],
  [
    '--cluster A',
    'flag --cluster has the value "A": expected a name matching [a-z0-9][a-z0-9-]{0,31}',
  ],
  ['--nodes', '--nodes needs a value: --nodes N'],
  ['--nodes 1 --nodes 3', '--nodes is given twice, with different values'],
  ['start', 'start needs the name of a process'],
  ['start a b', 'unexpected argument "b"'],
  ['remove', 'remove needs the name of a node'],
  ['add node-4 node-5', 'unexpected argument "node-5"'],
  ['members node-4', 'unexpected argument "node-4"'],
  ['status a', 'unexpected argument "a"'],
  ['status --nodes 3', 'status does not accept --nodes, only --data-dir'],
  ['stop a --no-restart', 'stop does not accept --no-restart, only --data-dir'],
  ['wait --nodes 3', 'wait does not accept --nodes, only --data-dir and --timeout'],
  ['wait --timeout 5s', 'flag --timeout has the value "5s": expected an integer in 0..86400'],
  ['--timeout 5', '--timeout is a flag of `wait` and `upgrade`'],
  ['status --timeout 5', 'status does not accept --timeout, only --data-dir'],
])('%s is refused: %s', (line, message) => {
  expect(() => parse(line)).toThrow(new Error(message));
});

test('the error for an invalid environment variable names the variable', () => {
  expect(() => parse('', { KVSTORE_GRPC_PORT: 'x' })).toThrow(
    /^KVSTORE_GRPC_PORT has the value "x"/,
  );
});

test('a variable that Kubernetes has set for a Service is named as such', () => {
  expect(() => parse('', { KVSTORE_HTTP_PORT: 'tcp://10.0.0.1:80' })).toThrow(
    /Service .*called kvstore-http\. Set enableServiceLinks: false/,
  );
  expect(options('', { KVSTORE_GATEWAY_PORT: 'tcp://10.0.0.1:80' }).httpPort).toBe(8080);
});

test('the help names every flag', () => {
  for (const flag of [
    'nodes',
    'gateways',
    'nats',
    'no-restart',
    'data-dir',
    'cluster',
    'nats-port',
    'timeout',
  ])
    expect(helpOf({})).toContain(`--${flag}`);
});

test('`kvstore cluster` uses its own name in messages, and runs one process for each node', () => {
  const env = {};
  const of = (layout: string, program: string) =>
    expect([helpOf(env), options('', env).layout]).toEqual([
      expect.stringMatching(
        new RegExp(`^${program}add gateway .*Both use the same data \\(${layout}\\)`, 'ms'),
      ),
      layout,
    ]);
  of('services', 'npm run cluster -- ');
  markCalledByKvstore(env);
  of('nodes', 'kvstore cluster ');
  expect(helpOf(env)).not.toContain('npm');
  expect(options('--layout services --gateways 2', env)).toMatchObject({ gateways: 2 });
  expect(() => parse('--cors-origins *', env)).toThrow('is a flag of `kvstore start`');
});

test.each([
  [['--data-dir', '--tls'], '--data-dir needs a value'],
  [['add', ''], 'an argument is empty'],
])('%j, as from an unset variable, is refused', (argv, message) => {
  expect(() => parseCommand(argv, {})).toThrow(message);
});
