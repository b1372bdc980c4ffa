/**
 * Detects flags that would have no effect. Only flags are checked: a file or a variable is often
 * shared by processes that use different parts of it.
 *
 * The `refuse…` functions stop the start, and the `…Warning` functions return text to log. Each
 * kind has one check for flags that depend on another option, and one for flags that a standalone
 * node ignores.
 */
import { StartError } from '@kvstore/lifecycle';
import type { FeatureOptions, OptionRow } from '@kvstore/options';
import {
  type Config,
  type ConfigField,
  configTable,
  CORE_OPTIONS,
  flagOf,
} from './config-table.ts';
import { hasEncryption } from './encryption-options.ts';

/**
 * The options in `fields` have an effect only if `isMet`. `needs` completes the message "has no
 * effect without …".
 */
interface Dependency {
  readonly fields: readonly ConfigField[];
  readonly needs: string;
  readonly isMet: (config: Config) => boolean;
}

const DEPENDENCIES: readonly Dependency[] = [
  {
    fields: ['tracingProtocol', 'tracingSampleRate', 'tracingParentBased'],
    needs: '--tracing-endpoint',
    isMet: ({ tracingEndpoint }) => tracingEndpoint !== undefined,
  },
  {
    fields: ['requestLogSlow'],
    needs: '--request-log slow_and_failed or all',
    isMet: ({ requestLog }) => requestLog !== 'off',
  },
  {
    fields: ['encryptionRotation'],
    needs: '--encryption-key-file, --encryption-vault-key or --encryption-kms-key',
    isMet: hasEncryption,
  },
  {
    fields: fieldsOf('encryption.vault'),
    needs: '--encryption-vault-key',
    isMet: (config) =>
      config.encryptionVaultKey !== undefined || hasPreviousMasterKey(config, 'vault:'),
  },
  {
    fields: fieldsOf('encryption.kms'),
    needs: '--encryption-kms-key',
    isMet: (config) =>
      config.encryptionKmsKey !== undefined || hasPreviousMasterKey(config, 'kms:'),
  },
  {
    fields: ['auditEvents', 'auditKey', 'auditAnchorInterval'],
    needs: '--audit-destinations',
    isMet: ({ auditDestinations }) => auditDestinations !== undefined,
  },
  {
    fields: ['trustedProxyHeaders'],
    needs: '--trusted-proxies',
    isMet: ({ trustedProxies }) => trustedProxies !== undefined,
  },
  {
    fields: ['outboundProxyUser'],
    needs: '--outbound-proxy',
    isMet: ({ outboundProxy }) => outboundProxy !== undefined,
  },
  {
    fields: ['outboundProxyPassword'],
    needs: '--outbound-proxy-user',
    isMet: ({ outboundProxyUser }) => outboundProxyUser !== undefined,
  },
  {
    fields: ['natsPassword'],
    needs: '--nats-user',
    isMet: ({ natsUser }) => natsUser !== undefined,
  },
  {
    // A gateway needs `backupName` to reach another process, and all nodes may share `backupNode`.
    fields: (Object.keys(CORE_OPTIONS) as ConfigField[]).filter((field) =>
      /^backup(?!Name$|Node$)/.test(field),
    ),
    needs: '--backup-folder or --backup-bucket',
    isMet: (config) => backupTypeOf(config) !== undefined,
  },
  {
    fields: ['backupCopyDaily', 'backupCopyWeekly', 'backupCopyMonthly'],
    needs: '--backup-copy-folder or --backup-copy-bucket',
    isMet: (config) => (config.backupCopyFolder ?? config.backupCopyBucket) !== undefined,
  },
  {
    fields: fieldsOf('jwt'),
    needs: '--jwt-issuer',
    isMet: ({ jwtIssuer }) => jwtIssuer !== undefined,
  },
  { fields: fieldsOf('ldap'), needs: '--ldap-url', isMet: ({ ldapUrl }) => ldapUrl !== undefined },
];

/**
 * Dependencies that cause only a warning if they are unmet, because another option has been set to
 * overrule them, or a later start needs them.
 */
const WARNING_ONLY_DEPENDENCIES: readonly Dependency[] = [
  {
    fields: ['backupPrefix', 'backupEndpoint', 'backupRegion', 'backupBucket'],
    needs: 'backups in S3: these go to a folder',
    isMet: (config) => backupTypeOf(config) !== 'folder',
  },
  {
    fields: ['backupFolder'],
    needs: 'backups in a folder: these go to S3',
    isMet: (config) => backupTypeOf(config) !== 's3',
  },
  {
    fields: ['backupSampleRate'],
    needs: '--backup-verify true',
    isMet: ({ backupVerify }) => backupVerify === 'true',
  },
  {
    fields: ['tlsCaFile'],
    needs: '--tls-client-auth or --join: clients are not asked for a certificate',
    isMet: ({ tlsClientAuth, join }) => tlsClientAuth !== 'no_client_cert' || join !== undefined,
  },
];

/** Throws `StartError` if an option that was set on the command line would have no effect. */
export function refuseUnusedFlags<Values>(
  features: FeatureOptions<Values>,
  config: Config & Values,
  fieldsSetByFlag: ReadonlySet<string>,
): void {
  for (const { fields, needs, isMet } of DEPENDENCIES) {
    const givenField = fields.find((field) => fieldsSetByFlag.has(field));
    if (givenField !== undefined && !isMet(config))
      throw unusedFlagError(CORE_OPTIONS[givenField], needs);
  }
  // Features declare their own dependencies, each for a whole section of options.
  for (const [field, option] of Object.entries(configTable(features))) {
    if (!fieldsSetByFlag.has(field)) continue;
    const unmet = features.dependencies.find(
      (each) => each.section === option.section && !each.isMet(config),
    );
    if (unmet !== undefined) throw unusedFlagError(option, unmet.needs);
  }
}

function unusedFlagError(option: OptionRow<unknown>, needs: string): StartError {
  return new StartError(
    'CONFIGURATION',
    `flag ${flagOf(option)} has no effect without ${needs}`,
    'Add that, or leave the flag out.',
  );
}

/**
 * Refuses cluster flags on a standalone node. The `--nats-tls-*` flags are allowed: despite their
 * name, they also secure the port on which other nodes connect, and the links to nodes that join
 * later. Throws `StartError`.
 */
export function refuseClusterFlags(argv: readonly string[]): void {
  const flag = argv.find((word) =>
    /^--(peers|initial-cluster|nats-(?!tls-)[a-z-]+)(=|$)/.test(word),
  );
  if (flag === undefined) return;
  throw new StartError(
    'CONFIGURATION',
    `flag ${flag.split('=')[0]} has no effect on a node that runs alone`,
    'Leave it out, join a cluster with --join, or run kvstore node.',
  );
}

/**
 * Returns a warning about `--backup-node` on a standalone node. This is not an error, because the
 * same command line is valid once the node has joined a cluster.
 */
export function standaloneFlagWarning(argv: readonly string[]): string | undefined {
  if (!hasFlag(argv, flagOf(CORE_OPTIONS.backupNode))) return undefined;
  return 'flag --backup-node has no effect on a node that runs alone';
}

export function unusedFlagWarnings(config: Config, argv: readonly string[]): readonly string[] {
  return WARNING_ONLY_DEPENDENCIES.filter(({ isMet }) => !isMet(config)).flatMap(
    ({ fields, needs }) =>
      fields
        .map((field) => flagOf(CORE_OPTIONS[field]))
        .filter((flag) => hasFlag(argv, flag))
        .map((flag) => `flag ${flag} has no effect without ${needs}`),
  );
}

function backupTypeOf({ backupType, backupFolder, backupBucket }: Config): Config['backupType'] {
  if (backupType !== undefined) return backupType;
  if (backupFolder !== undefined) return 'folder';
  return backupBucket === undefined ? undefined : 's3';
}

function hasPreviousMasterKey({ encryptionPrevious = [] }: Config, prefix: string): boolean {
  return encryptionPrevious.some((key) => key.startsWith(prefix));
}

function hasFlag(argv: readonly string[], flag: string): boolean {
  return argv.some((word) => word.split('=')[0] === flag);
}

function fieldsOf(section: string): readonly ConfigField[] {
  const fields = Object.keys(CORE_OPTIONS) as ConfigField[];
  return fields.filter((field) => CORE_OPTIONS[field].section === section);
}
