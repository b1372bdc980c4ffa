/** Exit codes: `docs/reference/command-line.md` has the same table. */
import { KvError, type KvErrorCode } from '@kvstore/client';
import { UsageError } from '@kvstore/config';
import { CommandError } from '../command-error.ts';

export const ExitCode = {
  failed: 1,
  usage: 2,
  /** No such key or lease, or a condition did not hold. */
  unmet: 3,
  noServer: 4,
  /** The write may have been applied. */
  unknown: 5,
  lockLost: 6,
  notExecutable: 126,
  noProgram: 127,
  /** Base to which the number of the terminating signal is added. */
  signal: 128,
} as const;

const BY_CODE: Partial<Record<KvErrorCode, number>> = {
  INVALID_ARGUMENT: ExitCode.usage,
  KEY_TOO_LONG: ExitCode.usage,
  VALUE_TOO_LARGE: ExitCode.usage,
  SCHEMA_VIOLATION: ExitCode.usage,
  KEY_NOT_FOUND: ExitCode.unmet,
  LEASE_NOT_FOUND: ExitCode.unmet,
  CONDITION_FAILED: ExitCode.unmet,
  UNIQUE_VIOLATION: ExitCode.unmet,
  UNAVAILABLE: ExitCode.noServer,
  NO_LEADER: ExitCode.noServer,
  NOT_PRIMARY: ExitCode.noServer,
  DEADLINE_EXCEEDED: ExitCode.noServer,
  COMMIT_UNKNOWN: ExitCode.unknown,
};

export function exitCodeOf(error: unknown): number {
  if (error instanceof CommandError) return error.exitCode;
  if (error instanceof UsageError) return ExitCode.usage;
  if (!(error instanceof KvError)) return ExitCode.failed;
  // A full store is UNAVAILABLE for the write, but it has answered.
  if (error.reason === 'store-full') return ExitCode.failed;
  return BY_CODE[error.code] ?? ExitCode.failed;
}
