/**
 * Reads the settings from `kvstore.yaml` that `kvstore cluster` itself needs: the listen address,
 * the backup destination, the master key, and three settings of the gateways (token, certificate
 * and etcd port). Environment variables override the file.
 *
 * The file's `data_dir` applies only to a standalone node. A cluster's data directory comes from
 * `--data-dir` or KVSTORE_DATA_DIR.
 */
import { resolve } from 'node:path';
import {
  type Config,
  type ConfigSources,
  hasBackups,
  hasEncryption,
  loadConfig,
  processSources,
} from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { StartError } from '@kvstore/lifecycle';
import { programLine } from '@kvstore/std';
import type { ClusterOptions, Environment } from './arguments.ts';
import { checkDataDirectory } from './check-data-directory.ts';
import { clusterCommand } from './cluster-command.ts';
import { hasAuthority } from '../files/cluster-tls.ts';
import { CommandError } from '../command-error.ts';

export interface FileOutcome {
  readonly options: ClusterOptions;
  /** A notice to print if the file's `data_dir` suggests that the user expects the data elsewhere. */
  readonly notice: string | undefined;
}

const TOKEN_VARIABLE = 'KVSTORE_AUTH_TOKEN_FILE';
const TLS_VARIABLE_SUFFIXES = ['ENABLED', 'CERT_FILE', 'KEY_FILE', 'CA_FILE', 'CLIENT_AUTH'];
const VARIABLES_TO_READ = [
  'HOME',
  'USERPROFILE',
  'KVSTORE_CONFIG',
  'KVSTORE_ETCD_CLIENT_URLS',
  TOKEN_VARIABLE,
  ...TLS_VARIABLE_SUFFIXES.map((name) => `KVSTORE_TLS_${name}`),
];
const CHECKED_VARIABLES =
  /^KVSTORE_(ENCRYPTION_|OUTBOUND_|AUDIT_(ENABLED|DESTINATIONS)$|BACKUP_(KEY(_FILE)?|ENCRYPTION|COPY_(FOLDER|BUCKET))$)/;

/**
 * Merges the file's settings into `options`, and checks them against the master key and the data
 * directory. Rejects with `CommandError`.
 */
export async function withConfigFile(
  options: ClusterOptions,
  environment: Environment,
  sources: ConfigSources = processSources(),
  checkData: (config: Config) => void = checkDataDirectory,
): Promise<FileOutcome> {
  const env = variablesForLoader(options, environment);
  try {
    const outcome = await loadConfig(FEATURE_OPTIONS, { ...sources, argv: [], env });
    if (outcome.kind !== 'config') return { options, notice: undefined };
    // A cluster that was once started with `--tls` has a certificate authority on disk, and keeps
    // using TLS.
    const hasClusterTls = options.hasClusterTls || hasAuthority(options.dataDir);
    const { host, dataDir, backupType, backupFolder, backupBucket, authTokenFile } = outcome.config;
    const { etcdPort, etcdClientUrls } = outcome.config;
    const destination = {
      backupType: (environment['KVSTORE_BACKUP_TYPE'] || backupType) as Config['backupType'],
      backupFolder: environment['KVSTORE_BACKUP_FOLDER'] || backupFolder,
      backupBucket: environment['KVSTORE_BACKUP_BUCKET'] || backupBucket,
    };
    const hasDestination = hasBackups(destination);
    checkData({ ...outcome.config, ...destination, dataDir: options.dataDir });
    if (hasEncryption(outcome.config)) {
      const { checkEncryption } = await import('./check-encryption.ts');
      await checkEncryption({ ...outcome.config, dataDir: options.dataDir }, hasDestination);
    }
    return {
      options: {
        // The etcd settings come first, so that `options` overrides them.
        ...(etcdPort !== undefined && { etcdPort }),
        ...(etcdClientUrls !== undefined && { hasEtcdClientUrls: true }),
        ...options,
        hasClusterTls,
        hasBackupDestination: hasDestination,
        // Whether to start a separate backup process. Without NATS, one of the nodes runs the
        // backup service itself.
        backups: hasDestination && options.nats > 0,
        // If the variable is set, `options` already holds its value.
        ...(!environment['KVSTORE_HOST'] && { host }),
        ...(authTokenFile !== undefined && { authTokenFile: resolve(authTokenFile) }),
        ...tlsOf(outcome.config, environment, hasClusterTls),
      },
      notice: dataDirNotice(resolve(dataDir), options.dataDir),
    };
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    throw new CommandError(`${error.message}. ${error.remedy}`);
  }
}

/**
 * Selects the environment variables that `loadConfig` may see: those that locate the file, and
 * those for the gateway settings and keys. The variables for the host and the backup destination
 * are left out, because `withConfigFile` checks them itself. A key file in `options` overrides its
 * variable.
 */
function variablesForLoader(
  options: ClusterOptions,
  environment: Environment,
): Record<string, string | undefined> {
  const names = [
    ...VARIABLES_TO_READ,
    ...Object.keys(environment).filter((name) => CHECKED_VARIABLES.test(name)),
  ];
  const env = Object.fromEntries(names.map((name) => [name, environment[name]]));
  env['KVSTORE_ENCRYPTION_KEY_FILE'] =
    options.encryptionKeyFile ?? env['KVSTORE_ENCRYPTION_KEY_FILE'];
  return env;
}

/**
 * Returns the gateways' TLS settings, and the client certificate with which this command connects
 * to them. `hasClusterTls` means that the cluster has its own certificate authority (`--tls`).
 */
function tlsOf(
  { tlsEnabled, tlsCertFile, tlsCaFile, tlsClientAuth }: Config,
  { KVSTORE_CERT_FILE: certFile, KVSTORE_KEY_FILE: keyFile }: Environment,
  hasClusterTls: boolean,
): Pick<ClusterOptions, 'tls'> {
  if (hasClusterTls && tlsEnabled === 'false') {
    throw new CommandError(
      'tls.enabled is false, and this cluster speaks TLS: remove that setting, or start without --tls and without the folder tls in the data directory',
    );
  }
  // TLS enabled without a certificate is not rejected here, because the gateways report that error
  // themselves.
  if (tlsEnabled === 'false' || (tlsCertFile === undefined && !hasClusterTls)) return {};
  const client =
    certFile && keyFile ? { certFile: resolve(certFile), keyFile: resolve(keyFile) } : undefined;
  const needsClientCertificate = tlsClientAuth === 'require_and_verify_client_cert';
  const hasGeneratedCertificate = hasClusterTls && tlsCaFile === undefined;
  const hasClientCertificate = client !== undefined || hasGeneratedCertificate;
  if (needsClientCertificate && !hasClientCertificate) {
    throw new CommandError(
      'the gateways ask for a certificate, and this command has to connect to them too: specify one that they accept with KVSTORE_CERT_FILE and KVSTORE_KEY_FILE',
    );
  }
  return {
    tls: {
      ...(tlsCertFile !== undefined && { certFile: resolve(tlsCertFile) }),
      ...(tlsCaFile !== undefined && { caFile: resolve(tlsCaFile) }),
      ...(client && { client }),
      needsClientCertificate,
    },
  };
}

/**
 * Returns a notice if the cluster uses the default directory, `data`, while the file names another
 * one.
 */
function dataDirNotice(configuredDir: string, dataDir: string): string | undefined {
  if (configuredDir === dataDir || dataDir !== resolve('data')) return undefined;
  return (
    `the cluster keeps its data in ${dataDir}; data_dir of the configuration file is where \`${programLine(process.env, 'start')}\` keeps its data. ` +
    `To have both there: ${clusterCommand(configuredDir)}`
  );
}
