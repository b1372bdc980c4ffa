/** Opens a gateway's audit log from its configuration. */
import { existsSync } from 'node:fs';
import type { Config } from '@kvstore/config';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { DirectoryInUseError } from '@kvstore/sqlite';
import { AuditLog, type AuditLogOptions } from './audit-log.ts';
import { configuredDestinations } from './destinations/configured.ts';
import type { Destination } from './destinations/destination.ts';
import { AuditKey } from './record.ts';

export type AuditConfig = Pick<
  Config,
  'auditEvents' | 'auditDestinations' | 'auditKey' | 'auditAnchorInterval'
>;

interface Parts extends Pick<AuditLogOptions, 'gateway' | 'store' | 'metrics' | 'log'> {
  /** False if other gateways may share this configuration and disk. */
  readonly isAlone: boolean;
  /** The audit key is derived from this secret unless `audit.key_file` is set. */
  readonly clusterSecret: Uint8Array;
}

/** The time limit for a destination to accept a record that a caller waits for. */
const WAIT_MS = 1_000;
/** Errors of a full disk do not prevent startup: the gateway writes its records once the disk has room. */
const DISK_FULL: ReadonlySet<string | undefined> = new Set(['ENOSPC', 'EDQUOT', 'DISK_FULL']);

/**
 * Throws `StartError`. Only file destinations are tested here. Remote ones are not contacted before
 * `AuditLog.start`.
 */
export async function openAuditLog(config: AuditConfig, parts: Parts): Promise<AuditLog> {
  const { auditEvents: events, auditDestinations: list = [], auditAnchorInterval } = config;
  const destinations = configuredDestinations(list, {
    ...parts,
    env: process.env,
    exists: existsSync,
  });
  try {
    for (const { destination } of destinations) await probe(destination);
  } catch (error) {
    await Promise.allSettled(destinations.map(({ destination }) => destination.close()));
    throw error;
  }
  const places = destinations.map(({ destination }) => destination.place);
  parts.log.event('info', `audit records go to ${places.join(', ')}`);
  // Treat the secret as a line of text, because that is how `kvstore audit verify` reads it from
  // its file.
  const secret = Buffer.from(parts.clusterSecret)
    .toString()
    .replace(/\r?\n$/, '');
  const key = new AuditKey(config.auditKey ?? secret);
  const timing = { anchorEveryMs: auditAnchorInterval, waitMs: WAIT_MS };
  return new AuditLog({ ...parts, ...timing, events, destinations, key });
}

async function probe(destination: Destination): Promise<void> {
  try {
    await destination.prepare?.();
  } catch (error) {
    if (DISK_FULL.has(errorCode(error))) return;
    const [cause, remedy] =
      error instanceof DirectoryInUseError
        ? ['is in use by another gateway or destination', 'Give each a path of its own.']
        : [
            `cannot be written (${errorCode(error) ?? (error as Error).message})`,
            'Choose a file in a folder that this user may write to.',
          ];
    throw new StartError(
      'CONFIGURATION',
      `the audit file ${destination.place} ${cause}`,
      remedy,
      error,
    );
  }
}
