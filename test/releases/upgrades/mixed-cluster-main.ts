/**
 * `npm run cluster` with a separate build for each process, used by `mixed-cluster.ts`. The file
 * `builds/<process>` in the data directory names the build's folder, with `builds/default` as the
 * fallback.
 */
import { join } from 'node:path';
import { parseCommand } from '../../../apps/supervisor/src/cli/arguments.ts';
import { runCluster } from '../../../apps/supervisor/src/cluster/run-cluster.ts';
import { findNatsServer } from '../../../apps/supervisor/src/nats/nats-binary.ts';
import type { Program } from '../../../apps/supervisor/src/processes/supervised-process.ts';
import { root } from '../../support/member.ts';

const SCRIPT = `
name="$1-\${KVSTORE_GATEWAY_NAME:-$KVSTORE_NODE_ID}"
name="$1-\${name##*-}"
builds="$KVSTORE_DATA_DIR/builds"
[ -e "$builds/$name" ] || name=default
exec "$0" "$(cat "$builds/$name")/dist/$1/main.js"
`;

const app = (name: string): Program => ['/bin/sh', '-c', SCRIPT, process.execPath, name];

const command = parseCommand(process.argv.slice(2), process.env);
if (command.kind !== 'run') throw new Error('only for running a cluster');
const say = (text: string): void => void process.stdout.write(`${text}\n`);
const cache = join(root, 'dist/cache');
const nats = findNatsServer({ environment: process.env, cache, notice: say });
if (nats.kind !== 'found') throw new Error(`there is no nats-server: ${nats.cause}`);
const programs = async () => ({
  consensus: app('consensus'),
  storage: app('storage'),
  gateway: app('gateway'),
  node: app('node'),
  backup: app('backup'),
  nats: [nats.path] as const,
});
process.exit(await runCluster(command.options, process.env, programs, { print: say, notice: say }));
