/**
 * Turns failures of SQLite into `DiskError`.
 *
 * SQLite does not report the reason that the system gave. "Cannot open" may be a missing permission
 * or a lack of file descriptors; "cannot write" may be a broken disk or an exhausted quota. If the
 * code is ambiguous, a similar system call in the same directory probes for the real reason.
 */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fsyncSync,
  openSync,
  readSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { asDiskError, DiskError, type DiskErrorCode } from '@kvstore/std';
import { sqliteCode } from './driver.ts';

interface ErrorMapping {
  readonly pattern: RegExp;
  readonly code: DiskErrorCode;
  /** The code to use instead of `code` if the failed access was a write. */
  readonly codeOnWrite?: DiskErrorCode;
  /** Whether to probe the file system for the real reason. If the probe fails, its error replaces `code`. */
  readonly shouldProbe: boolean;
}

/**
 * The first matching pattern applies.
 *
 * If the disk fails a read (EIO), SQLite reports a specific code, which is mapped to `IO` below.
 * Any other `SQLITE_IOERR` on a read is taken as a lack of resources, unless the probe finds
 * another reason.
 *
 * On a write, the code does not show whether the disk has failed and data is lost. So there the
 * same errors count as `IO`, even if the probe finds nothing wrong.
 */
const ERROR_MAPPINGS: readonly ErrorMapping[] = [
  { pattern: /^SQLITE_FULL/, code: 'DISK_FULL', shouldProbe: false },
  {
    pattern: /^SQLITE_(NOMEM|BUSY|LOCKED|PROTOCOL)|^SQLITE_IOERR_(NOMEM|.*LOCK)$/,
    code: 'NO_RESOURCES',
    shouldProbe: false,
  },
  { pattern: /^SQLITE_IOERR_(SHORT_READ|CORRUPTFS|DATA)$/, code: 'IO', shouldProbe: false },
  { pattern: /^SQLITE_IOERR/, code: 'NO_RESOURCES', codeOnWrite: 'IO', shouldProbe: true },
  // If the probe can read a file that SQLite cannot open, the file's header may be damaged. So such
  // a read counts as `IO`.
  { pattern: /^SQLITE_CANTOPEN/, code: 'IO', codeOnWrite: 'NO_RESOURCES', shouldProbe: true },
  { pattern: /^SQLITE_(READONLY|PERM|AUTH)/, code: 'NOT_WRITABLE', shouldProbe: true },
];

/** Size of the probe: more than the journal of a transaction on the manifest needs. */
const PROBE_BYTES = 64 * 1024;

/**
 * Converts `error` to a `DiskError`, if SQLite or the system could not access the file at the
 * absolute `path`. Returns undefined for other errors, for example invalid content. `what`
 * describes the failed action, and begins the message.
 *
 * Pass 'read' only for a file on which this process holds no locks: the probe opens that file, and
 * closing it would release them.
 */
export function diskErrorOf(
  error: unknown,
  access: 'read' | 'write',
  path: string,
  what: string,
): DiskError | undefined {
  const known = asDiskError(error, what);
  if (known instanceof DiskError) return known;
  const sqlite = sqliteCode(error) ?? '';
  const mapping = ERROR_MAPPINGS.find(({ pattern }) => pattern.test(sqlite));
  if (mapping === undefined) return undefined;
  const message = `${what}: ${sqlite}`;
  const reason = mapping.shouldProbe ? probeForCause(access, path) : undefined;
  if (reason instanceof DiskError) {
    return new DiskError(reason.code, `${message}, ${reason.message}`, reason);
  }
  const code = access === 'write' ? (mapping.codeOnWrite ?? mapping.code) : mapping.code;
  return new DiskError(code, message, error);
}

function probeForCause(access: 'read' | 'write', path: string): unknown {
  return access === 'read' ? probeReading(path) : probeWriting(path);
}

/**
 * Returns the error with which a read of `path` fails, or undefined if it succeeds.
 */
function probeReading(path: string): unknown {
  return probe(path, 'r', (file) => readSync(file, new Uint8Array(PROBE_BYTES)));
}

/**
 * Writes a probe file in the same directory. `path` itself is not opened, because this process may
 * hold locks on it.
 */
function probeWriting(path: string): unknown {
  const probePath = join(dirname(path), `probe-${process.pid}.tmp`);
  try {
    return probe(probePath, 'w', (file) => {
      writeFileSync(file, new Uint8Array(PROBE_BYTES));
      fsyncSync(file);
      if (existsSync(path)) accessSync(path, constants.R_OK | constants.W_OK);
    });
  } finally {
    rmSync(probePath, { force: true });
  }
}

function probe(path: string, flags: 'r' | 'w', use: (file: number) => void): unknown {
  try {
    const file = openSync(path, flags, 0o600);
    try {
      use(file);
    } finally {
      closeSync(file);
    }
    return undefined;
  } catch (error) {
    return asDiskError(error, flags === 'r' ? 'reading it' : 'writing beside it');
  }
}
