/**
 * Detects invalid UTF-8 on the command line. Node.js replaces such bytes with U+FFFD, which would
 * silently change a key or value.
 */
import { isUtf8 } from 'node:buffer';
import { UsageError } from '@kvstore/config';
import { readProc } from '@kvstore/system';
import { notice } from './terminal.ts';

/**
 * Throws if an argument was not valid UTF-8. A U+FFFD may also be intended, so the original bytes
 * decide. Only Linux exposes them, so nothing is refused elsewhere.
 */
export function refuseInvalidUtf8(line: readonly string[]): void {
  const word = line.find((each) => each.includes('\ufffd'));
  if (word === undefined || !hasInvalidBytes('cmdline')) return;
  throw new UsageError(
    `${JSON.stringify(word)} is not UTF-8: convert it, or give a value as @FILE or on standard input`,
  );
}

/**
 * Warns of environment variables with invalid UTF-8, because a child program that the command
 * starts inherits them with U+FFFD in place of those bytes. This is only a warning, because the
 * child may not need these variables.
 */
export function warnOfInvalidVariables(): void {
  const names = Object.keys(process.env).filter((name) => process.env[name]?.includes('\ufffd'));
  if (names.length === 0 || !hasInvalidBytes('environ')) return;
  notice(`the program gets U+FFFD in place of the bytes that are not UTF-8 in ${names.join(', ')}`);
}

function hasInvalidBytes(file: 'cmdline' | 'environ'): boolean {
  const bytes = readProc(`self/${file}`);
  return bytes !== undefined && !isUtf8(bytes);
}
