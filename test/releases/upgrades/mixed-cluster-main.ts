/**
 * `npm run cluster` with a separate build for each process, used by `MixedCluster`. The file
 * `builds/<process>` in the data directory names the build's folder, with `builds/default` as the
 * fallback.
 */
import { parseCommand } from '../../../apps/supervisor/src/cli/arguments.ts';
import { runCluster } from '../../../apps/supervisor/src/cluster/run-cluster.ts';
import type { Program } from '../../../apps/supervisor/src/processes/supervised-process.ts';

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
const programs = async () => ({
  consensus: app('consensus'),
  storage: app('storage'),
  gateway: app('gateway'),
  node: app('node'),
  backup: app('backup'),
  nats: [String(process.env['KVSTORE_NATS_BIN'])] as const,
});
const say = (text: string): void => void process.stdout.write(`${text}\n`);
process.exit(await runCluster(command.options, process.env, programs, { print: say, notice: say }));
