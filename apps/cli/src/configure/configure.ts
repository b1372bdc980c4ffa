/**
 * `kvstore configure`: writes one folder of files for each machine of a cluster. `cluster.json`
 * records earlier runs, and secrets are generated only once.
 *
 *   cluster.json                   what runs where
 *   secrets/cluster-secret, cluster-secret-also, auth-token, nats/<user>
 *   secrets/tls/                   the certificate authority, and a client certificate
 *   10.0.0.1/                      the files for /etc/kvstore on that machine
 *
 * That is the output for a cluster on NATS, which this file writes. `--secure` chooses the other
 * kind of cluster, without NATS. Its code is in the folder `secure`.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  type Arguments,
  asksForHelp,
  type Options,
  readArguments,
  UsageError,
} from '@kvstore/config';
import { isSubjectToken } from '@kvstore/contract';
import { CommandError } from '../command-error.ts';
import { keepMachinesOutOfGit } from './git-ignore.ts';
import { layoutNote } from './layout-note.ts';
import { filesOf, filesOfOtherLayout } from './machine-files.ts';
import {
  type Layout,
  LAYOUTS,
  type NatsPlan,
  machinesOf,
  withAssignments,
  withoutMachines,
} from './machines.ts';
import {
  openAuthority,
  issueCertificates,
  readFileIfExists,
  removeFile,
  writePrivateFile,
  readOrCreateSecret,
} from './private-files.ts';
import { planOf, type SecurePlan, STORAGE_OPTIONS } from './secure/plan.ts';
import { writeFolders } from './secure/write-folders.ts';

const HELP = `Usage: kvstore configure [options] [NAME=ADDRESS…]
       kvstore configure --secure --backup-folder <path> [options] ADDRESS…

Writes one configuration folder for each machine of a cluster. Copy its contents to /etc/kvstore on that machine.
On the first run, list the initial machines; on later runs, list the machines to add. Secrets are generated once.

  --to <folder>         output folder (default ./machines)
  --cluster <name>      name of the cluster, set on the first run (default kvstore)
  --without <name>      drops a node or gateway that has left (with --secure, pass its address); may be repeated

A cluster without NATS, for kvstore start. Name each machine by its IP address or host name:

  --secure                  sets up TLS, an administrator, encryption at rest and encrypted backups; kept on later runs
  --backup-folder <path>    a network folder for the backups, which every machine mounts
  --backup-bucket <name>    an S3 bucket for the backups, instead of a folder
  --backup-prefix <path>    the path of the backups within the bucket
  --backup-region <name>    the region of the bucket
  --backup-endpoint <url>   the URL of an S3-compatible server, if not Amazon S3

A cluster on NATS:

  node-1=10.0.0.1       a machine that runs a nats-server and the consensus, storage and gateway services
  gateway-4=10.0.0.4    a machine with a gateway only

  --layout <layout>     services: consensus, storage and gateway run as separate processes; nodes: one process runs
                        all three. Kept on later runs unless changed; both use the same data (default services)
  --backup <name>       the node or standalone gateway whose machine makes the backups
  --token               the gateways require a token, which is generated in secrets/auth-token
  --tls                 TLS for clients and between the machines; later runs renew the certificates, which last a year
  --nats-port <port>    client port of the nats-servers (default 4222)
  --route-port <port>   port on which the nats-servers connect to each other (default 6222)
`;

/** Declares an option that takes a value. `{}` declares a flag. */
const TAKES_VALUE = { value: 'VALUE' };
const NATS_OPTIONS: Options = {
  layout: TAKES_VALUE,
  backup: TAKES_VALUE,
  token: {},
  tls: {},
  'nats-port': TAKES_VALUE,
  'route-port': TAKES_VALUE,
};
/** The options are described in `HELP`. */
const OPTIONS: Options = {
  to: TAKES_VALUE,
  cluster: TAKES_VALUE,
  without: { ...TAKES_VALUE, isRepeatable: true },
  secure: {},
  ...Object.fromEntries(STORAGE_OPTIONS.map((name) => [name, TAKES_VALUE])),
  ...NATS_OPTIONS,
};

/** Returns the text to print. Throws `UsageError` and `CommandError`. */
export function configure(argv: readonly string[]): string {
  if (asksForHelp(argv, OPTIONS)) return HELP;
  const args = readArguments(argv, OPTIONS);
  const outputDir = args.text('to') ?? 'machines';
  try {
    return configureInto(outputDir, args);
  } finally {
    // A run that fails may have generated secrets, too.
    if (existsSync(join(outputDir, 'secrets'))) keepMachinesOutOfGit(outputDir);
  }
}

function configureInto(outputDir: string, args: Arguments): string {
  const previous = readPreviousRun(outputDir);
  // On the first run, `--secure` chooses a cluster without NATS. Later runs keep the kind of
  // cluster that the folder already has.
  if (previous !== undefined && 'secure' in previous)
    return configureSecure(args, outputDir, previous);
  if (!args.has('secure')) return configureOnNats(args, outputDir, previous);
  if (previous === undefined) return configureSecure(args, outputDir);
  throw new UsageError(
    `${outputDir} has the files of a cluster on NATS: choose another folder with --to`,
  );
}

function configureSecure(args: Arguments, outputDir: string, previous?: SecurePlan): string {
  const misplacedOption = args.options.find((name) => name in NATS_OPTIONS);
  if (misplacedOption !== undefined) {
    throw new UsageError(
      `--${misplacedOption} is for a cluster on NATS, not for --secure: remove the option`,
    );
  }
  const plan = planOf(args, clusterNameOf(args, outputDir, previous?.cluster), previous);
  return writeFolders(outputDir, plan, previous);
}

function configureOnNats(args: Arguments, outputDir: string, previous?: NatsPlan): string {
  const misplacedOption = STORAGE_OPTIONS.find((name) => args.has(name));
  if (misplacedOption !== undefined) throw new UsageError(`--${misplacedOption} needs --secure`);
  if (previous === undefined && args.words.length === 0) {
    throw new UsageError(
      'list the initial nodes of the cluster, as in `kvstore configure node-1=10.0.0.1 node-2=10.0.0.2 node-3=10.0.0.3`',
    );
  }
  const { natsPort, routePort } = previous ?? { natsPort: 4222, routePort: 6222 };
  const [newLayout, backup] = [args.text('layout'), args.text('backup')];
  const emptyPlan = { founders: [], nodes: {}, gateways: {}, gone: [] };
  const planWithOptions: NatsPlan = {
    ...(previous ?? emptyPlan),
    cluster: clusterNameOf(args, outputDir, previous?.cluster),
    natsPort: portOf(args.text('nats-port'), natsPort),
    routePort: portOf(args.text('route-port'), routePort),
    ...(newLayout !== undefined && { layout: layoutOf(newLayout) }),
    ...(backup !== undefined && { backup }),
    ...(args.has('token') && { token: true }),
    ...(args.has('tls') && { tls: true }),
  };
  const natsPlan = withAssignments(
    withoutMachines(planWithOptions, args.all('without')),
    args.words,
  );
  const { layout = 'services' } = natsPlan;
  return (
    writeMachineFolders(outputDir, natsPlan) +
    layoutNote(previous && (previous.layout ?? 'services'), layout)
  );
}

function clusterNameOf(
  args: Arguments,
  outputDir: string,
  previousName: string | undefined,
): string {
  const clusterName = args.text('cluster') ?? previousName ?? 'kvstore';
  if (previousName !== undefined && clusterName !== previousName) {
    throw new UsageError(
      `${outputDir} has the files of the cluster ${previousName}: choose another folder with --to`,
    );
  }
  if (!isSubjectToken(clusterName)) {
    throw new UsageError(
      `a cluster cannot be called "${clusterName}": use lower-case letters, digits and -`,
    );
  }
  return clusterName;
}

function layoutOf(value: string): Layout {
  const layout = LAYOUTS.find((each) => each === value);
  if (layout !== undefined) return layout;
  throw new UsageError(`there is no layout "${value}"; the layouts are ${LAYOUTS.join(' and ')}`);
}

function portOf(value: string | undefined, fallback: number): number {
  if (value === undefined) return fallback;
  const port = /^\d+$/.test(value) ? Number(value) : NaN;
  if (port > 0 && port < 65_536) return port;
  throw new UsageError(`"${value}" is not a port`);
}

function readPreviousRun(outputDir: string): NatsPlan | SecurePlan | undefined {
  const path = join(outputDir, 'cluster.json');
  const text = readFileIfExists(path);
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text) as NatsPlan | SecurePlan;
  } catch {
    throw new CommandError(`${path} is damaged: restore it`);
  }
}

/** Writes the files of a cluster on NATS, and returns one line to print for each machine. */
function writeMachineFolders(outputDir: string, natsPlan: NatsPlan): string {
  const secretsDir = join(outputDir, 'secrets');
  const clusterSecret = readOrCreateSecret(join(secretsDir, 'cluster-secret'));
  // A second secret that processes also accept, while the cluster secret is being rotated. The file
  // is empty otherwise.
  const secondSecret = readFileIfExists(join(secretsDir, 'cluster-secret-also'));
  if (secondSecret === undefined) writePrivateFile(join(secretsDir, 'cluster-secret-also'), '');
  const passwordOf = (user: string): string => readOrCreateSecret(join(secretsDir, 'nats', user));
  const token =
    natsPlan.token === true ? readOrCreateSecret(join(secretsDir, 'auth-token')) : undefined;
  const machineList = machinesOf(natsPlan);
  const authority =
    natsPlan.tls === true ? openAuthority(join(secretsDir, 'tls'), natsPlan.cluster) : undefined;
  if (authority !== undefined) {
    const { cert, key } = authority.issue({ name: 'admin', hosts: [] });
    writePrivateFile(join(secretsDir, 'tls/client.crt'), cert);
    writePrivateFile(join(secretsDir, 'tls/client.key'), key);
  }
  for (const machine of machineList) {
    const machineFiles = filesOf(machine, natsPlan, { password: passwordOf });
    const files = [
      ...machineFiles,
      ['cluster-secret', clusterSecret] as const,
      ['cluster-secret-also', secondSecret ?? ''] as const,
      ...(token === undefined ? [] : [['auth-token', token] as const]),
      ...(authority === undefined
        ? []
        : issueCertificates(machine.node ?? machine.gateway, machine.address, authority)),
    ];
    for (const [name, content] of files)
      writePrivateFile(join(outputDir, machine.address, name), content);
    for (const name of filesOfOtherLayout(machineFiles))
      removeFile(join(outputDir, machine.address, name));
  }
  writePrivateFile(join(outputDir, 'cluster.json'), `${JSON.stringify(natsPlan, undefined, 2)}\n`);
  return machineList
    .map(({ address, node, gateway, backup }) => {
      const names = [node, gateway, backup].filter((name) => name !== undefined);
      return `${join(outputDir, address)}  ${names.join(', ')}\n`;
    })
    .join('');
}
