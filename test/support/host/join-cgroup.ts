/**
 * Preloaded into the processes of a cluster with cgroups. Each service re-executes itself within its own
 * cgroup, and so starts as it would in a container.
 */
import { basename, dirname } from 'node:path';

const { CGROUP_LAUNCHERS = '{}', NODE_OPTIONS: _, ...env } = process.env;
const launchers = JSON.parse(CGROUP_LAUNCHERS) as Readonly<Record<string, readonly string[]>>;
const [, main = '', ...words] = process.argv;
const app = basename(dirname(main));
const number = env[app === 'gateway' ? 'KVSTORE_GATEWAY_NAME' : 'KVSTORE_NODE_ID']?.at(-1);
const launcher = launchers[`${app}-${number}`];

if (launcher !== undefined) {
  process.execve?.(
    '/bin/sh',
    [...launcher, process.execPath, ...process.execArgv, main, ...words],
    env,
  );
}
