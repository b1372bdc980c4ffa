/** Parses the options of a benchmark with Node's `parseArgs`. Errors explain the correct usage. */
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs, type ParseArgsOptionsConfig } from 'node:util';
import type { Layout } from '../apps/supervisor/src/cli/arguments.ts';

/** A wrong command line; nothing was measured. */
export class UsageError extends Error {}

export function parseOptions<const Options extends ParseArgsOptionsConfig>(
  args: readonly string[],
  options: Options,
) {
  try {
    return parseArgs({ args: [...args], options, allowPositionals: false }).values;
  } catch (error) {
    const known = Object.keys(options).map((name) => `--${name}`);
    const reason = error instanceof Error ? error.message : String(error);
    throw new UsageError(`${reason}; options: ${known.join(' ')}`);
  }
}

/** Parses a positive integer of at most `digits` digits. */
export function positiveInteger(name: string, text: string, digits = 6): number {
  if (/^[1-9]\d*$/.test(text) && text.length <= digits) return Number(text);
  throw new UsageError(`--${name} takes a positive whole number, not "${text}"`);
}

/** Parses `128` or `16-128` into a minimum and a maximum. */
export function byteRange(name: string, text: string): readonly [number, number] {
  const parts = text.split('-');
  const [min = 0, max = min] = parts.map((part) => positiveInteger(name, part));
  if (parts.length <= 2 && min <= max) return [min, max];
  throw new UsageError(`--${name} takes a number of bytes, or a range as 16-128, not "${text}"`);
}

/** Parses `--layout`, which has the same values as in `npm run cluster`. */
export function layoutOption(text: string): Layout {
  if (text === 'services' || text === 'nodes') return text;
  throw new UsageError(`--layout takes services or nodes, not "${text}"`);
}

/** Returns the absolute path for `--cpu-prof DIR`, and creates the directory if it is missing. */
export function profileDirectory(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  mkdirSync(path, { recursive: true });
  return resolve(path);
}
