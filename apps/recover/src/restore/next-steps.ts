/** What to do after `kvstore restore`, for the configuration that it has read. */
import type { Destination } from '@kvstore/backup';
import type { Config } from '@kvstore/config';
import { shellWord } from '@kvstore/std';

type NodeConfig = Partial<
  Pick<Config, 'join' | 'waitForInit' | 'peers' | 'natsUser' | 'authTokenFile' | 'tlsCertFile'>
> &
  Pick<Config, 'dataDir'>;

const ONE_MACHINE =
  'Do not restore on the other machines: each restore makes a store of its own. Leave their data directories empty.';
const RESTART = 'If a node is already waiting on this directory, restart that node instead.';
const BACKUPS =
  'The store needs a destination for its own backups. For a trial without any, start it with KVSTORE_BACKUP_TYPE=none and no destination.';

/** Adds the flags for a destination that variables have named, because the next shell may lack them. */
export function withDestination(
  flags: readonly string[],
  { target }: Pick<Destination, 'target'>,
): string[] {
  const missing = Object.entries(target).filter(
    ([name]) => !flags.some((flag) => flag.startsWith(`--backup-${name}=`)),
  );
  return [...flags, ...missing.map(([name, value]) => `--backup-${name}=${String(value)}`)];
}

/** Returns the lines to print. `nodeFlags` are the flags for the new node that the restore got. */
export function nextSteps(config: NodeConfig, nodeFlags: readonly string[]): readonly string[] {
  const command = ['kvstore', 'start', ...nodeFlags].map(shellWord).join(' ');
  const start = `Start it with these options: ${command}`;
  const adopt = `kvstore cluster adopt --data-dir ${shellWord(config.dataDir)}`;
  if (config.join !== undefined) {
    return [
      // Without `wait_for_init`, a node that has data refuses `join`.
      config.waitForInit === 'true' ? start : `${start} --wait-for-init=true`,
      RESTART,
      ONE_MACHINE,
      'Then start the other nodes as usual. They join this one, without `kvstore init`.',
    ];
  }
  if ((config.peers ?? config.natsUser) !== undefined) {
    return [
      `Make it the first member of a cluster: ${adopt}`,
      'Start this node with only its own name in initial_cluster.',
      ONE_MACHINE,
      'Then start each other node with that initial_cluster, and add it with `kvstore member add`.',
    ];
  }
  const hasSecurity = (config.authTokenFile ?? config.tlsCertFile) !== undefined;
  return [
    start,
    ...(hasSecurity
      ? []
      : ['A backup has no token, TLS or cluster options, so add those that the node should have.']),
    BACKUPS,
    RESTART,
    'For a cluster, leave the other machines empty, and start their nodes with --join.',
    `To serve it with \`kvstore cluster\` or \`kvstore node\`, first run: ${adopt}`,
  ];
}
