/**
 * Formats numbers and times for display. The store reports an unknown value as null, for which
 * these functions return undefined.
 */
import { secondsUntil } from './store-time.ts';

type Amount = number | null | undefined;

const UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
const PERIODS = Object.entries({ d: 86_400, h: 3_600, min: 60 });

export function formatCount(amount: Amount): string | undefined {
  return amount?.toLocaleString('en');
}

export function plural(amount: number, noun: string): string {
  return `${formatCount(amount)} ${noun}${amount === 1 ? '' : 's'}`;
}

export function formatBytes(amount: Amount): string | undefined {
  if (typeof amount !== 'number') return undefined;
  const power = Math.floor(Math.log2(Math.max(amount, 1)) / 10);
  return `${formatRounded(amount / 1024 ** power)} ${UNITS[power]}`;
}

/** Formats a number of microseconds as milliseconds. */
export function formatMicros(amount: Amount): string | undefined {
  return typeof amount === 'number' ? `${formatRounded(amount / 1_000)} ms` : undefined;
}

export function formatPercent(amount: Amount): string | undefined {
  return typeof amount === 'number' ? `${amount} %` : undefined;
}

export function formatTime(at: Date | string | null | undefined): string | undefined {
  // The Swedish locale gives an ISO-like local time: 2026-12-26 14:30:05.
  return at ? new Date(at).toLocaleString('sv') : undefined;
}

/** Formats the remaining time in the largest unit that gives a value of at least 2. */
export function timeLeft(until: Date | string | undefined): string | undefined {
  if (until === undefined) return undefined;
  const seconds = Math.max(0, secondsUntil(until));
  const [unit, length] = PERIODS.find(([, each]) => seconds >= 2 * each) ?? ['s', 1];
  return `${formatCount(Math.round(seconds / length))} ${unit}`;
}

export function formatRounded(amount: number): string {
  return amount.toLocaleString('en', { maximumFractionDigits: fractionDigitsFor(amount) });
}

function fractionDigitsFor(amount: number): number {
  if (amount < 1) return 2;
  return amount < 100 ? 1 : 0;
}

/** Sorts by node name, because the store lists members in no particular order. */
export function byNode<Row extends { readonly node?: string | undefined }>(
  rows: readonly Row[] | undefined,
): readonly Row[] | undefined {
  return rows?.toSorted(({ node: a = '' }, { node: b = '' }) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
}

/**
 * Splits a message at the commands and options that it has in backticks, which get the odd indexes.
 * Other backticks stay, because they may belong to the name of a key.
 */
export function splitAtCommands(message: string): readonly string[] {
  return message.split(/`((?:kvstore |--)[^`]+)`/);
}
