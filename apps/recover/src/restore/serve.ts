/** Runs `kvstore restore`, and exits. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  BackupError,
  type Destination,
  destinationOf,
  listRestorable,
  openTarget,
} from '@kvstore/backup';
import { type Config, loadConfig, processSources, UsageError } from '@kvstore/config';
import { FEATURE_OPTIONS, type FeatureConfig } from '@kvstore/features/options';
import { runMain, StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { configureOutbound, nodeIdOf, openKeyring } from '@kvstore/process';
import { assert } from '@kvstore/std';
import { explainError } from '../failure.ts';
import { HELP, parseOptions, type RestorePoint } from './arguments.ts';
import { nextSteps, withDestination } from './next-steps.ts';
import { listText, progressReporter, resultText } from './report.ts';
import { restore } from './restore.ts';

/** This timer keeps the process alive, which the store's timers do not. */
const keepAlive = setInterval(() => undefined, 60_000);
const log: EventLog = { event: (_level, message) => notice(message) };

await runMain(async () => {
  try {
    const options = parseOptions(process.argv.slice(2));
    if (options === 'help') return void process.stdout.write(HELP);
    // `nodeFlags` are the flags that configure the new node. The other flags choose the point to
    // restore.
    const outcome = await loadConfig(FEATURE_OPTIONS, {
      ...processSources(),
      argv: options.nodeFlags,
    });
    assert(
      outcome.kind === 'config',
      'the node flags must yield a configuration, not help or a version',
    );
    if (options.isList) await list(outcome.config, options.point.from);
    else await run(outcome.config, options.point, options.nodeFlags);
  } catch (error) {
    if (error instanceof UsageError) {
      notice(`${error.message}. Run kvstore restore --help for usage`);
      process.exitCode = 2;
    } else if (error instanceof BackupError) {
      notice(`Nothing was restored: ${error.message}. ${error.remedy} (${error.code})`);
      process.exitCode = 1;
    } else throw error;
  }
});
clearInterval(keepAlive);

async function run(
  config: Config & FeatureConfig,
  point: RestorePoint,
  nodeFlags: readonly string[],
): Promise<void> {
  const destination = requireDestination(config);
  const dataDir = resolve(config.dataDir);
  if (statSync(dataDir, { throwIfNoEntry: false })?.isDirectory() === false) {
    const remedy = 'Specify a directory with --data-dir.';
    throw new StartError('CONFIGURATION', `the data directory ${dataDir} is a file`, remedy);
  }
  const node = nodeIdOf(config);
  configureOutbound(FEATURE_OPTIONS, config, log);
  const keyring = await openKeyring(config, log);
  const target = await openTarget(destination.target).catch((error: unknown) => {
    throw withCopyHint(error, config);
  });
  const progress = progressReporter(process.stderr);
  try {
    const restored = await restore({
      dataDir,
      cluster: config.cluster,
      node,
      keyring,
      config,
      target,
      keys: destination.keys,
      request: { ...point, isProtected: isProtected(config) },
      progress,
    }).finally(() => progress.end());
    for (const warning of restored.warnings) notice(`warning: ${warning}`);
    process.stdout.write(
      resultText(restored, nextSteps(config, withDestination(nodeFlags, destination))),
    );
  } catch (error) {
    throw error instanceof BackupError ? withCopyHint(error, config) : explainError(error, dataDir);
  } finally {
    await target.close();
  }
}

async function list(config: Config & FeatureConfig, from: string | undefined): Promise<void> {
  const { target: settings, keys } = requireDestination(config);
  configureOutbound(FEATURE_OPTIONS, config, log);
  try {
    const target = await openTarget(settings);
    const { clusters, warnings } = await listRestorable({ target, keys, from }).finally(() =>
      target.close(),
    );
    for (const warning of warnings) notice(`warning: ${warning}`);
    if (clusters.every(({ backups }) => backups.length === 0)) {
      throw new BackupError(
        'NOT_FOUND',
        `${target.name} has no usable backup${from === undefined ? '' : ` of the cluster ${from}`}`,
        'Use the backup_folder, or the backup_bucket and backup_prefix, and the backup_key of the old cluster.',
      );
    }
    process.stdout.write(listText(clusters));
  } catch (error) {
    throw withCopyHint(error, config);
  }
}

function requireDestination(config: Config & FeatureConfig): Destination {
  // An encrypted store needs a backup key to make backups. A restore makes none, so skip that
  // check.
  const destination = destinationOf(config, /* isEncrypted */ false);
  if (destination !== undefined) return destination;
  const remedy = 'Set backup_folder or backup_bucket to the value that the old cluster used.';
  throw new StartError('CONFIGURATION', 'no backup destination is configured', remedy);
}

/**
 * If backups are also copied to a second destination, extends the remedy of a `BackupError` with
 * how to restore from there.
 */
function withCopyHint(
  error: unknown,
  { backupCopyFolder, backupCopyBucket }: Config & FeatureConfig,
): unknown {
  const copy = backupCopyFolder ?? backupCopyBucket;
  if (copy === undefined || !(error instanceof BackupError)) return error;
  const hint = `To restore from the copy in ${copy}, configure it as backup.storage, without backup.copy_to.`;
  return new BackupError(error.code, error.message, `${error.remedy} ${hint}`);
}

/** Whether clients need credentials even in a store without users. */
function isProtected(config: Config & FeatureConfig): boolean {
  // `guestRoles` counts because it limits a request without credentials to those roles. Anything
  // beyond them needs credentials.
  const hasLogin =
    (config.authTokenFile ?? config.jwtGroupRoles ?? config.ldapGroupRoles ?? config.guestRoles) !==
    undefined;
  return hasLogin || config.tlsClientAuth === 'require_and_verify_client_cert';
}

function notice(text: string): void {
  process.stderr.write(`kvstore: ${text}\n`);
}
