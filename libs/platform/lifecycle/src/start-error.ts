/**
 * Why a process could not start, as one line for a person: what is wrong and what to do about it.
 *
 * Expected causes (a port in use, a data directory of another cluster, a mistyped option) print that
 * line and nothing else, and the exit code is 1. Anything unexpected is a bug and prints its stack.
 */
import { KeyUnavailableError } from '@kvstore/encryption';
import { DiskError, hostPort, InvariantError } from '@kvstore/std';
import { diskRemedy } from './disk-remedy.ts';
import { disarmUserSignals } from './signals.ts';
import { errorCode } from './system-error.ts';

export type StartErrorCode =
  | 'CONFIGURATION'
  | 'PORT_IN_USE'
  | 'ADDRESS_UNAVAILABLE'
  | 'DATA_DIR_IN_USE'
  | 'DATA_DIR_NOT_WRITABLE'
  | 'DATA_DIR_OF_ANOTHER_CLUSTER'
  | 'DATA_DIR_DAMAGED'
  | 'DATA_DIR_OF_NEWER_VERSION'
  | 'DISK_FULL'
  | 'KEY_UNAVAILABLE'
  | 'NAME_IN_USE'
  | 'NATS_UNREACHABLE'
  | 'NATS_REFUSED'
  | 'NATS_UNSUITABLE'
  | 'NATS_TLS'
  | 'CANNOT_START';

export class StartError extends Error {
  override readonly name = 'StartError';
  readonly code: StartErrorCode;
  /** What the reader should do, one sentence. */
  readonly remedy: string;

  constructor(code: StartErrorCode, message: string, remedy: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
    this.remedy = remedy;
  }
}

/** The line for standard error, without a line break inside. */
export function startErrorLine(error: StartError): string {
  return `kvstore: ${error.message} (${error.code}). ${error.remedy}`.replace(
    /\s*[\r\n]+\s*/g,
    ' ',
  );
}

/** A `StartError` for a known cause, undefined for anything that may be a bug. */
export function asStartError(error: unknown): StartError | undefined {
  if (error instanceof StartError) return error;
  if (error instanceof InvariantError) return undefined;
  if (error instanceof DiskError) return fromDiskError(error);
  if (error instanceof KeyUnavailableError) {
    return new StartError(error.code, error.message, error.remedy, error);
  }
  return fromMissingModule(error);
}

/**
 * Converts a `listen` failure, which has only a system error code, to an error that names the
 * option to fix. `optionName` is that option, such as `metrics_port`.
 */
export function listenError(
  error: unknown,
  optionName: string,
  host: string,
  port: number,
): StartError {
  const code = errorCode(error);
  const address = hostPort(host, port);
  switch (code) {
    case 'EADDRINUSE':
      return new StartError(
        'PORT_IN_USE',
        `${optionName} cannot listen on ${address}: the port is in use`,
        `Stop the other process or choose another port for ${optionName}.`,
        error,
      );
    case 'EACCES':
      return new StartError(
        'ADDRESS_UNAVAILABLE',
        `${optionName} may not listen on ${address}: permission denied`,
        'Choose a port above 1023, or run with the permission to bind it.',
        error,
      );
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return new StartError(
        'ADDRESS_UNAVAILABLE',
        `${optionName} cannot listen on ${address}: this machine does not have that address`,
        'Set host to an address of this machine, e.g. 127.0.0.1 or 0.0.0.0.',
        error,
      );
    default:
      return new StartError(
        'ADDRESS_UNAVAILABLE',
        `${optionName} cannot listen on ${address}: ${code ?? 'unknown error'}`,
        'Check host and port.',
        error,
      );
  }
}

/**
 * Runs a process's `main`. A rejection ends the process with exit code 1: one line for a
 * `StartError`, the whole stack for a bug.
 */
export async function runMain(main: () => Promise<void>): Promise<void> {
  disarmUserSignals();
  try {
    await main();
  } catch (error) {
    const known = asStartError(error);
    process.stderr.write(
      known === undefined ? `${bugReportText(error)}\n` : `${startErrorLine(known)}\n`,
    );
    process.exit(1);
  }
}

function fromDiskError(error: DiskError): StartError {
  const { code, remedy } = diskRemedy(error);
  return new StartError(code, error.message, remedy, error);
}

/**
 * Detects a module that could not be loaded lazily. If that happened in a thread, the error arrives
 * as the `cause` of another error.
 */
function fromMissingModule(error: unknown): StartError | undefined {
  const causes = [error, error instanceof Error ? error.cause : undefined];
  const missing = causes.find((each) => errorCode(each)?.endsWith('MODULE_NOT_FOUND'));
  if (!(missing instanceof Error)) return undefined;
  return new StartError(
    'CANNOT_START',
    `the kvstore package was replaced or is incomplete: ${missing.message}`,
    'Finish the installation, and start this process again. Its data is not affected.',
    error,
  );
}

function bugReportText(error: unknown): string {
  return `kvstore: cannot start, this is a bug: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`;
}
