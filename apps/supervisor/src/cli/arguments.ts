/**
 * The command line of `kvstore cluster` and `npm run cluster`. A few flags also have a `KVSTORE_`
 * variable (`VARIABLES`): the flag overrides the variable, which overrides the default.
 *
 * Nothing is ignored silently: an invalid value is an error, and so is an unknown flag or command,
 * for which the closest match is suggested. Variables that this command does not use are passed to
 * the child processes, which check them.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  type Arguments,
  pathValue,
  readArguments,
  serviceLinkFault,
  UsageError,
  type ValueFault,
} from '@kvstore/config';
import { HOST_EXPECTED, hostValue } from '@kvstore/options';
import { isCalledByKvstore, isNodeId, nearestCommand, programLine } from '@kvstore/std';
import { CommandError } from '../command-error.ts';
import { GATEWAYS_MAX } from '../files/gateway-list.ts';
import { variableForFlag } from './process-variables.ts';

/** The user's TLS settings for the gateways. Paths are absolute. */
export interface GatewayTls {
  /** If absent, the command generates a certificate for each gateway. */
  readonly certFile?: string;
  /** If absent, the command's own certificate authority is used. */
  readonly caFile?: string;
  /** The client certificate that the command presents to the gateways. */
  readonly client?: { readonly certFile: string; readonly keyFile: string };
  readonly needsClientCertificate: boolean;
}

/** `services`: gateways, consensus and storages as processes of their own. `nodes`: one process for each node. */
export type Layout = 'services' | 'nodes';

/** `kvstore cluster` defaults to `nodes`, and `npm run cluster` to `services`. */
export function defaultLayout(env: Environment): Layout {
  return isCalledByKvstore(env) ? 'nodes' : 'services';
}

/**
 * This file fills in `host` and the fields that have a flag. The others, such as `backups`,
 * `authTokenFile` and `tls`, are added later from the configuration of the processes.
 */
export interface ClusterOptions {
  /** An absolute path. */
  readonly dataDir: string;
  readonly cluster: string;
  readonly layout: Layout;
  /**
   * The number of nodes. Defaults to the number that the data directory was created with, or 3 for
   * a new directory.
   */
  readonly nodes: number | undefined;
  /** The number of gateways. Defaults to the number recorded in the data directory, or else 1. */
  readonly gateways: number | undefined;
  /** The number of nats-servers. 0 connects the nodes directly, which requires the layout `nodes`. */
  readonly nats: number;
  readonly restart: boolean;
  /** The address that the services bind to. */
  readonly host: string;
  readonly httpPort: number;
  readonly grpcPort: number;
  /** If absent, etcd's API is not served. */
  readonly etcdPort?: number;
  /** Whether the user has set `etcd_client_urls`. */
  readonly hasEtcdClientUrls?: boolean;
  readonly metricsPort: number;
  readonly natsPort: number;
  /** Whether a destination for backups is configured. */
  readonly hasBackupDestination?: boolean;
  /** Whether the backup service runs as a separate process. */
  readonly backups?: boolean;
  /** The absolute path from `--encryption-key-file`. */
  readonly encryptionKeyFile?: string;
  /** The absolute path of the gateways' token file. */
  readonly authTokenFile?: string;
  /** Whether all processes speak TLS, with certificates that the command makes: `cluster-tls.ts`. */
  readonly hasClusterTls: boolean;
  /** If absent, the gateways use TLS only if `hasClusterTls` is set. */
  readonly tls?: GatewayTls;
}

export type Command =
  | RunCommand
  | { readonly kind: 'start' | 'stop'; readonly name: string; readonly dataDir: string }
  | MemberCommand
  | GatewayCommand
  | WaitCommand
  | UpgradeCommand
  | { readonly kind: 'status' | 'members' | 'adopt'; readonly dataDir: string }
  | { readonly kind: 'help' };

export interface RunCommand {
  readonly kind: 'run';
  readonly options: ClusterOptions;
  /** Whether `--layout`, `--nats` or `--gateways` was given. */
  readonly isLayoutGiven: boolean;
}

export interface WaitCommand {
  readonly kind: 'wait';
  /** The nodes and processes to wait for. Empty means the whole cluster. */
  readonly names: readonly string[];
  readonly timeoutMs: number;
  readonly dataDir: string;
}

export interface UpgradeCommand {
  readonly kind: 'upgrade';
  /** The timeout of each step. */
  readonly timeoutMs: number;
  readonly dataDir: string;
}

/** `add gateway` without a name uses the next free name. */
type GatewayCommand =
  | {
      readonly kind: 'add-gateway';
      readonly name: string | undefined;
      readonly dataDir: string;
    }
  | { readonly kind: 'remove-gateway'; readonly name: string; readonly dataDir: string };

/** `add` without a name uses the next free name. */
export type MemberCommand =
  | { readonly kind: 'add'; readonly name: string | undefined; readonly dataDir: string }
  | {
      readonly kind: 'remove' | 'replace' | 'transfer';
      readonly name: string;
      readonly dataDir: string;
    }
  | {
      readonly kind: 'priority';
      readonly name: string;
      readonly priority: number;
      readonly dataDir: string;
    };

export type Environment = Readonly<Record<string, string | undefined>>;

const COMMANDS = [
  'start',
  'stop',
  'status',
  'wait',
  'members',
  'adopt',
  'add',
  'remove',
  'replace',
  'transfer',
  'priority',
  'upgrade',
] as const;
const NUMBER = { value: 'N' };
export const OPTIONS = {
  layout: { value: 'LAYOUT' },
  nodes: NUMBER,
  gateways: NUMBER,
  nats: NUMBER,
  'data-dir': { value: 'FOLDER' },
  cluster: { value: 'NAME' },
  'http-port': NUMBER,
  'grpc-port': NUMBER,
  'etcd-port': NUMBER,
  'metrics-port': NUMBER,
  'nats-port': NUMBER,
  timeout: { value: 'SECONDS' },
  'encryption-key-file': { value: 'FILE' },
  'no-restart': {},
  tls: {},
  help: { short: 'h' },
};
type OptionName = keyof typeof OPTIONS;

const NODE_COUNTS = [1, 3, 5, 7];
const NATS_MAX = 5;
const PORT_MAX = 65_535;
const PRIORITY_MAX = 0xffff_ffff;
const TIMEOUT_S_DEFAULT = 120;
const TIMEOUT_S_MAX = 86_400;

/** Throws `CommandError`. */
export function parseCommand(argv: readonly string[], env: Environment): Command {
  const given = parseArguments(argv, env);
  if (given.has('help')) return { kind: 'help' };
  const { words } = given;
  const settings = new Settings(given, env);
  if (words.includes('')) throw new CommandError('an argument is empty');
  const [command, name, ...wordsAfterName] = words;
  if (command === undefined) {
    if (given.has('timeout')) throw new CommandError('--timeout is a flag of `wait` and `upgrade`');
    const isLayoutGiven =
      settings.has('layout') || settings.has('nats') || settings.has('gateways');
    return { kind: 'run', options: clusterOptions(settings, given), isLayoutGiven };
  }
  const commandKind = COMMANDS.find((each) => each === command);
  if (commandKind === undefined) {
    const nearest = nearestCommand(command, COMMANDS);
    const hint = nearest === undefined ? '--help lists them' : `the nearest is ${nearest}`;
    throw new CommandError(`unknown command "${command}"; ${hint}`);
  }
  refuseOtherFlags(commandKind, given);
  const dataDir = settings.dataDir();
  const timeoutMs = 1_000 * settings.integer('timeout', TIMEOUT_S_DEFAULT, 0, TIMEOUT_S_MAX);
  if (commandKind === 'wait')
    return { kind: commandKind, names: words.slice(1), timeoutMs, dataDir };
  if (commandKind === 'upgrade') {
    refuseExtraWord(name);
    return { kind: commandKind, timeoutMs, dataDir };
  }
  if (commandKind === 'status' || commandKind === 'members' || commandKind === 'adopt') {
    refuseExtraWord(name);
    return { kind: commandKind, dataDir };
  }
  return parseCommandWithName(commandKind, name, wordsAfterName, dataDir);
}

/** Parses a command that acts on one process, node or gateway. */
function parseCommandWithName(
  commandKind: 'start' | 'stop' | MemberCommand['kind'],
  name: string | undefined,
  wordsAfterName: readonly string[],
  dataDir: string,
): Command {
  // Only `priority` takes another word after the name.
  refuseExtraWord(wordsAfterName[commandKind === 'priority' ? 1 : 0]);
  if (commandKind === 'add' && name === 'gateway') {
    return { kind: 'add-gateway', name: undefined, dataDir };
  }
  if ((commandKind === 'add' || commandKind === 'remove') && name?.startsWith('gateway') === true) {
    return { kind: `${commandKind}-gateway`, name, dataDir };
  }
  if (commandKind === 'add') return { kind: commandKind, name, dataDir };
  if (name === undefined) {
    const what = commandKind === 'start' || commandKind === 'stop' ? 'process' : 'node';
    throw new CommandError(`${commandKind} needs the name of a ${what}`);
  }
  if (commandKind === 'priority')
    return { kind: commandKind, name, priority: priorityOf(wordsAfterName[0]), dataDir };
  return { kind: commandKind, name, dataDir };
}

function refuseExtraWord(word: string | undefined): void {
  if (word !== undefined) throw new CommandError(`unexpected argument "${word}"`);
}

function priorityOf(word: string | undefined): number {
  const priority = /^\d{1,10}$/.test(word ?? '') ? Number(word) : NaN;
  // NaN fails this comparison too.
  if (priority <= PRIORITY_MAX) return priority;
  const given = word === undefined ? 'none is given' : `not ${JSON.stringify(word)}`;
  throw new CommandError(`a priority must be an integer in 0..${PRIORITY_MAX}: ${given}`);
}

function clusterOptions(settings: Settings, given: Arguments): ClusterOptions {
  const layout = settings.layout();
  // Nodes can connect directly, so only the layout `services` needs a nats-server.
  const natsMin = layout === 'nodes' ? 0 : 1;
  return {
    dataDir: settings.dataDir(),
    cluster: settings.clusterName(),
    layout,
    nodes: settings.nodes(),
    gateways: settings.gateways(),
    nats: settings.integer('nats', natsMin, natsMin, NATS_MAX),
    restart: !given.has('no-restart'),
    hasClusterTls: given.has('tls'),
    host: settings.host(),
    httpPort: settings.integer('http-port', 8080, 0, PORT_MAX),
    grpcPort: settings.integer('grpc-port', 9090, 0, PORT_MAX),
    ...(settings.has('etcd-port') && { etcdPort: settings.integer('etcd-port', 0, 0, PORT_MAX) }),
    metricsPort: settings.integer('metrics-port', 2112, 0, PORT_MAX),
    natsPort: settings.integer('nats-port', 4222, 0, PORT_MAX),
    ...(given.has('encryption-key-file') && {
      encryptionKeyFile: settings.path('encryption-key-file', ''),
    }),
  };
}

function parseArguments(argv: readonly string[], env: Environment): Arguments {
  try {
    return readArguments(argv, OPTIONS);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const { message, unknownOption = '' } = error;
    const variable = variableForFlag(unknownOption);
    if (variable === undefined) throw new CommandError(message);
    throw new CommandError(
      `${unknownOption} is a flag of \`${programLine(env, 'start')}\`: here, set ${variable}, which goes to every process`,
    );
  }
}

function refuseOtherFlags(command: string, { options }: Arguments): void {
  const acceptedFlags =
    command === 'wait' || command === 'upgrade' ? ['--data-dir', '--timeout'] : ['--data-dir'];
  const other = options.find((name) => !acceptedFlags.includes(`--${name}`));
  if (other === undefined) return;
  throw new CommandError(
    `${command} does not accept --${other}, only ${acceptedFlags.join(' and ')}`,
  );
}

/** Option values together with their source, for error messages. */
class Settings {
  readonly #args: Arguments;
  readonly #env: Environment;

  constructor(given: Arguments, env: Environment) {
    this.#args = given;
    this.#env = env;
  }

  has(flag: OptionName): boolean {
    // An option also counts as set if its environment variable is not empty.
    return this.#args.has(flag) || this.#valueAndOrigin(flag, '').value !== '';
  }

  dataDir(): string {
    return this.path('data-dir', './data');
  }

  path(flag: OptionName, fallback: string): string {
    const { value, origin } = this.#valueAndOrigin(flag, fallback);
    if (value.trim() === '') throw invalidValueError(origin, value, 'a path');
    const path = pathValue(value, origin, { env: this.#env, exists: existsSync });
    if (typeof path !== 'string') throw commandError(path);
    return resolve(path);
  }

  clusterName(): string {
    const { value, origin } = this.#valueAndOrigin('cluster', 'dev');
    if (!isNodeId(value))
      throw invalidValueError(origin, value, 'a name matching [a-z0-9][a-z0-9-]{0,31}');
    return value;
  }

  host(): string {
    const value = this.#env['KVSTORE_HOST'] || '127.0.0.1';
    const host = hostValue(value);
    if (host === undefined) throw invalidValueError('KVSTORE_HOST', value, HOST_EXPECTED);
    return host;
  }

  layout(): Layout {
    const { value, origin } = this.#valueAndOrigin('layout', defaultLayout(this.#env));
    if (value !== 'services' && value !== 'nodes') {
      throw invalidValueError(origin, value, 'services or nodes');
    }
    if (value === 'nodes' && this.#args.has('gateways')) {
      throw new CommandError(
        'with --layout nodes every node is a gateway: leave --gateways out, or add --layout services',
      );
    }
    return value;
  }

  nodes(): number | undefined {
    const { value, origin } = this.#valueAndOrigin('nodes', '');
    if (value === '') return undefined;
    const nodes = NODE_COUNTS.find((each) => String(each) === value);
    if (nodes === undefined) throw invalidValueError(origin, value, '1, 3, 5 or 7');
    return nodes;
  }

  gateways(): number | undefined {
    if (!this.#args.has('gateways')) return undefined;
    return this.integer('gateways', 1, 1, GATEWAYS_MAX);
  }

  integer(flag: OptionName, fallback: number, min: number, max: number): number {
    const { value, origin } = this.#valueAndOrigin(flag, String(fallback));
    const number = /^\d{1,9}$/.test(value) ? Number(value) : NaN;
    if (number >= min && number <= max) return number;
    throw invalidValueError(origin, value, `an integer in ${min}..${max}`);
  }

  #valueAndOrigin(
    flag: OptionName,
    fallback: string,
  ): { readonly value: string; readonly origin: string } {
    const given = this.#args.text(flag);
    if (given !== undefined) return { value: given, origin: `flag --${flag}` };
    const variable = VARIABLES[flag];
    const value = variable === undefined ? undefined : this.#env[variable];
    if (variable === undefined || value === undefined || value === '') {
      return { value: fallback, origin: 'the default' };
    }
    return { value, origin: variable };
  }
}

const VARIABLES: Readonly<Partial<Record<OptionName, string>>> = {
  'data-dir': 'KVSTORE_DATA_DIR',
  cluster: 'KVSTORE_CLUSTER',
  'http-port': 'KVSTORE_HTTP_PORT',
  'grpc-port': 'KVSTORE_GRPC_PORT',
  'etcd-port': 'KVSTORE_ETCD_PORT',
  'metrics-port': 'KVSTORE_METRICS_PORT',
};

function invalidValueError(origin: string, value: string, expected: string): CommandError {
  // Kubernetes Services and Docker links inject variables whose names can collide with options.
  // Such a value gets its own explanation.
  const linkFault = serviceLinkFault(origin, value);
  if (linkFault !== undefined) return commandError(linkFault);
  return new CommandError(`${origin} has the value ${JSON.stringify(value)}: expected ${expected}`);
}

function commandError({ message, remedy }: ValueFault): CommandError {
  return new CommandError(`${message}. ${remedy}`);
}
