/**
 * Text forms of durations and byte sizes, as configuration, URLs and flags write them.
 *
 * A duration is `<integer>(ms|s|m|h|d)`, a bare integer is seconds. A size is a number of bytes, or
 * has a unit, as in `1.5GB` or `64 MiB`. All its units are powers of 1024, as in BadgerDB's options.
 * Parsers return undefined for anything else, and for anything above 2^53-1.
 */
const DURATION = /^(\d{1,16})(ms|s|m|h|d)?$/;
const BYTE_SIZE = /^(\d+(?:\.\d+)?) ?(?:([KMGT])(?:i?B)?|B)?$/i;

const MS_PER_UNIT = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/** Milliseconds, 0..2^53-1. */
export function parseDuration(text: string): number | undefined {
  const match = DURATION.exec(text);
  if (match === null) return undefined;
  const unit = (match[2] ?? 's') as keyof typeof MS_PER_UNIT;
  return ifSafeInteger(Number(match[1]) * MS_PER_UNIT[unit]);
}

const TIME = /^(\d{4}-\d\d-(\d\d))[Tt ](\d\d:\d\d(?::\d\d(?:[.]\d+)?)?(?:[Zz]|[+-]\d\d:?\d\d))$/;

/** Parses an ISO 8601 time with a zone into Unix milliseconds. */
export function parseTime(text: string): number | undefined {
  const [, date, day, clock] = TIME.exec(text.trim()) ?? [];
  const time = Date.parse(`${date}T${clock}`);
  // `Date` rolls a day such as February 30 over into the next month, so check that the day is
  // unchanged.
  const isValidDay = new Date(`${date}T00:00:00Z`).getUTCDate() === Number(day);
  return isValidDay && Number.isFinite(time) ? time : undefined;
}

/** Bytes, 0..2^53-1. */
export function parseByteSize(text: string): number | undefined {
  const [, amount, unit] = BYTE_SIZE.exec(text) ?? [];
  if (unit === undefined) return ifSafeInteger(Number(amount));
  const power = 1 + 'KMGT'.indexOf(unit.toUpperCase());
  return ifSafeInteger(Math.floor(Number(amount) * 1024 ** power));
}

function ifSafeInteger(value: number): number | undefined {
  return Number.isSafeInteger(value) ? value : undefined;
}
