/**
 * Validates the paths of objects in a backup target, which is a folder or an S3 bucket. The same
 * paths must work in a folder and in S3, so few characters are allowed.
 *
 * Invariant: no path escapes its target. No segment begins with a dot, so none is `.` or `..`, and
 * a target can use names with a leading dot for its internal files.
 */
import { BackupError } from '../backup-error.ts';

const SEGMENT = /^[A-Za-z0-9_-][A-Za-z0-9._-]*$/;

export function isSegment(name: string): boolean {
  return SEGMENT.test(name);
}

export function isObjectPath(path: string): boolean {
  return path.split('/').every(isSegment);
}

export function checkObjectPath(path: string): void {
  if (!isObjectPath(path)) throw invalidPathError(path);
}

/** Validates a prefix for `list`: the start of a path, which may be empty or end with a slash. */
export function checkPathPrefix(prefix: string): void {
  const segments = prefix.split('/');
  if (segments.at(-1) === '') segments.pop();
  if (!segments.every(isSegment)) throw invalidPathError(prefix);
}

function invalidPathError(path: string): BackupError {
  return new BackupError(
    'TARGET_INVALID',
    `${JSON.stringify(path)} is not a valid object path`,
    'Use letters, digits, ".", "-" and "_" between slashes, and no "." at the beginning of a name.',
  );
}
