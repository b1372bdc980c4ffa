/**
 * Distinguishes the options that `kvstore cluster` sets for each process from the options that the
 * user sets for all processes.
 */
import { configTable, flagOf, variableOf } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';

/** The options that the command sets per process. All other user settings are passed to every process. */
export const PER_PROCESS: ReadonlySet<string> = new Set(
  [
    'DATA_DIR',
    'CLUSTER',
    'CLUSTER_SECRET',
    'CLUSTER_SECRET_FILE',
    'NODE_ID',
    'GATEWAY_NAME',
    'BACKUP_NAME',
    'CLUSTER_SECRET_ALSO',
    'CLUSTER_SECRET_ALSO_FILE',
    'INITIAL_CLUSTER',
    'NATS_URL',
    'NATS_USER',
    'NATS_PASSWORD',
    'NATS_PASSWORD_FILE',
    'NATS_TLS_CA_FILE',
    'NATS_TLS_CERT_FILE',
    'NATS_TLS_KEY_FILE',
    'HTTP_PORT',
    'GRPC_PORT',
    'ETCD_PORT',
    'METRICS_PORT',
    'PEERS',
  ].map((name) => `KVSTORE_${name}`),
);

/**
 * Maps a flag of `kvstore start` to the environment variable to use with `kvstore cluster`. Returns
 * undefined if there is none.
 */
export function variableForFlag(flag: string): string | undefined {
  const option = Object.values(configTable(FEATURE_OPTIONS)).find((each) => flagOf(each) === flag);
  const variable = option && variableOf(option);
  return variable === undefined || PER_PROCESS.has(variable) ? undefined : variable;
}
