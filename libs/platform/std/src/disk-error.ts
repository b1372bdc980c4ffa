/**
 * Classifies operating system errors for everything that reads or writes files. An error can be
 * temporary (no space, no resources), damage (IO), or neither.
 */
export type DiskErrorCode =
  | 'NOT_FOUND'
  | 'EXISTS'
  /** The file system is full, or the quota is exhausted. */
  | 'DISK_FULL'
  | 'NOT_WRITABLE'
  /**
   * The machine had no memory or no file descriptor for the call. This proves nothing about the
   * disk.
   */
  | 'NO_RESOURCES'
  /** The disk could not read or write. Only this code means damage. */
  | 'IO'
  /** Another error, which the message names. */
  | 'OTHER';

export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: DiskErrorCode;

  constructor(code: DiskErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }

  /** Whether the same call can succeed later without a repair. */
  get retryable(): boolean {
    return this.code === 'DISK_FULL' || this.code === 'NO_RESOURCES';
  }
}

/** Whether a call failed for lack of space or resources. That says nothing about any file. */
export function isShortage(error: unknown): error is DiskError {
  return error instanceof DiskError && error.retryable;
}

/**
 * Whether an error's text names a lack of file descriptors. Only the text is left of an error that
 * a status reports, or that a thread or a native library met while it was loaded.
 */
export function lacksDescriptors(errorText: string | undefined): boolean {
  return /EMFILE|ENFILE|too many open files/i.test(errorText ?? '');
}

/** Like `lacksDescriptors`, for a full disk or an exhausted quota. */
export function lacksDiskSpace(errorText: string): boolean {
  return /ENOSPC|EDQUOT|SQLITE_FULL|no space left/.test(errorText);
}

const CODES: ReadonlyMap<string, DiskErrorCode> = new Map([
  ['ENOSPC', 'DISK_FULL'],
  ['EDQUOT', 'DISK_FULL'],
  ['EACCES', 'NOT_WRITABLE'],
  ['EPERM', 'NOT_WRITABLE'],
  ['EROFS', 'NOT_WRITABLE'],
  ['ENOENT', 'NOT_FOUND'],
  ['EEXIST', 'EXISTS'],
  ['EAGAIN', 'NO_RESOURCES'],
  ['EINTR', 'NO_RESOURCES'],
  ['EMFILE', 'NO_RESOURCES'],
  ['ENFILE', 'NO_RESOURCES'],
  ['ENOBUFS', 'NO_RESOURCES'],
  ['ENOLCK', 'NO_RESOURCES'],
  ['ENOMEM', 'NO_RESOURCES'],
  ['EIO', 'IO'],
  // Linux file systems report damage to their own structures or checksums with these codes.
  ['EBADMSG', 'IO'],
  ['EUCLEAN', 'IO'],
  // The device is missing.
  ['ENODEV', 'IO'],
  ['ENXIO', 'IO'],
]);

/**
 * Errors of Linux and macOS for which Node has no name. It calls them "Unknown system error -122".
 */
const UNNAMED_ERRORS: ReadonlyMap<unknown, readonly [code: string, message: string]> = new Map([
  [-122, ['EDQUOT', 'disk quota exceeded']],
  [-69, ['EDQUOT', 'disk quota exceeded']],
  [-117, ['EUCLEAN', 'the file system is damaged']],
  [-74, ['EBADMSG', 'file system checksum mismatch']],
  [-37, ['ENOLCK', 'no locks available']],
]);

/** Converts operating system errors to `DiskError`. Returns other errors unchanged. */
export function asDiskError(error: unknown, what: string): unknown {
  if (error instanceof DiskError) return error;
  const system = systemCodeOf(error);
  if (system === undefined) return error;
  const [, ownMessage] = describeUnnamedError(error) ?? [];
  const message = ownMessage === undefined ? (error as Error).message : `${system}: ${ownMessage}`;
  return new DiskError(CODES.get(system) ?? 'OTHER', `${what}: ${message}`, error);
}

/** Returns the system error code of `error` or of its cause, such as `ENOSPC`. */
export function systemCodeOf(error: unknown): string | undefined {
  // `instanceof` is unreliable here, because errors of Node may come from another realm.
  if (typeof error !== 'object' || error === null) return undefined;
  const code = 'code' in error ? error.code : undefined;
  // The pattern excludes Node's own codes, such as ERR_INVALID_ARG_TYPE.
  if (typeof code === 'string' && /^E[A-Z0-9]+$/.test(code)) return code;
  const [codeOfErrno] = describeUnnamedError(error) ?? [];
  return codeOfErrno ?? ('cause' in error ? systemCodeOf(error.cause) : undefined);
}

function describeUnnamedError(error: unknown): readonly [string, string] | undefined {
  const { code, errno } = error as { readonly code?: unknown; readonly errno?: unknown };
  const isUnnamed = typeof code === 'string' && code.startsWith('Unknown system error');
  return isUnnamed ? UNNAMED_ERRORS.get(errno) : undefined;
}
