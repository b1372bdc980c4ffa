/**
 * Chooses the process layout. If nats-server is missing, falls back to the layout `nodes` (one
 * process per node) and prints a notice. The fallback is refused if a flag asks for NATS, or if the
 * cluster last ran on NATS.
 */
import type { ClusterOptions, RunCommand } from '../cli/arguments.ts';
import { CommandError } from '../command-error.ts';
import { readClusterFile } from '../files/cluster-file.ts';
import { findNatsServer, HOW_TO_INSTALL_NATS, type NatsSearch } from './nats-binary.ts';

export interface ChosenLayout {
  readonly options: ClusterOptions;
  /** The path of the nats-server binary. Absent if the cluster runs no nats-server. */
  readonly natsServer?: string;
}

/**
 * `options.nats` is the number of nats-servers to run. `isLayoutGiven` is true if the user passed
 * `--layout`, `--nats` or `--gateways`. Throws `CommandError`.
 */
export function chooseLayout(
  { options, isLayoutGiven }: RunCommand,
  search: NatsSearch,
): ChosenLayout {
  if (options.nats === 0) return { options };
  const binary = findNatsServer(search);
  const lastRun = readClusterFile(options.dataDir);
  if (binary.kind === 'found') {
    if (!isLayoutGiven && lastRun?.nats.length === 0) {
      search.notice(
        'this cluster last ran in the layout `nodes`, and now starts as `services`: pass `--layout nodes` to keep a gateway on every node',
      );
    }
    return { options, natsServer: binary.path };
  }

  const missing = `nats-server is missing (${binary.cause})`;
  const ranOnNats = lastRun !== undefined && lastRun.nats.length > 0;
  if (isLayoutGiven || ranOnNats) {
    const need = isLayoutGiven ? 'these flags need it' : 'this cluster last ran on it';
    throw new CommandError(
      `${missing}, and ${need}: ${HOW_TO_INSTALL_NATS}. With \`--layout nodes\` and no \`--nats\`, the same data is served without it`,
    );
  }
  search.notice(
    `${missing}: starting the layout \`nodes\`, which runs the same services in one process for each node`,
  );
  search.notice(`for the layout \`services\` on the same data, ${HOW_TO_INSTALL_NATS}`);
  return { options: { ...options, layout: 'nodes', nats: 0 } };
}
