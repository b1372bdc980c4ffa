/** Of the options that a process has: which the command sets itself, and which are the user's for all of them. */
import { configTable, flagOf, variableOf } from '@kvstore/config';

/** What a user sets of the others goes on to every process. */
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

/** The variable for what is a flag of one node alone, and none of the command; undefined when there is none. */
export function variableForFlag(flag: string): string | undefined {
  const option = Object.values(configTable).find((each) => flagOf(each) === flag);
  const variable = option && variableOf(option);
  return variable === undefined || PER_PROCESS.has(variable) ? undefined : variable;
}
