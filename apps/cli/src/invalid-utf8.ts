/** Node.js replaces the bytes of a command line that are not UTF-8 with U+FFFD: another key or value than was given. */
import { isUtf8 } from 'node:buffer';
import { UsageError } from '@kvstore/config';
import { readProc } from '@kvstore/system';
import { notice } from './terminal.ts';

/** Only Linux has the original bytes. */
export function refuseInvalidUtf8(line: readonly string[]): void {
  const word = line.find((each) => each.includes('\ufffd'));
  if (word === undefined || !hasInvalidBytes('cmdline')) return;
  throw new UsageError(
    `${JSON.stringify(word)} is not UTF-8: convert it, or give a value as @FILE or on standard input`,
  );
}

/** The same happens to the variables that a program inherits. Why no refusal: it may not need them. */
export function warnOfInvalidVariables(): void {
  const names = Object.keys(process.env).filter((name) => process.env[name]?.includes('\ufffd'));
  if (names.length === 0 || !hasInvalidBytes('environ')) return;
  notice(`the program gets U+FFFD for the bytes that are not UTF-8 in ${names.join(', ')}`);
}

function hasInvalidBytes(file: 'cmdline' | 'environ'): boolean {
  const bytes = readProc(`self/${file}`);
  return bytes !== undefined && !isUtf8(bytes);
}
