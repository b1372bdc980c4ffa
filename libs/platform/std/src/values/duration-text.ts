/**
 * The text of a duration, in options, requests, the command and the TypeScript client, which gets a
 * generated copy of this file. Months and years have no fixed length, so they are no units.
 */
export const DURATION_FORMS = '500ms, 30s, 15m, 1h30m, 1.5h, 7d, 1w, or a number of seconds';

const AMOUNT = String.raw`(\d{1,16}(?:\.\d{1,9})?)`;
const part = (unit: string): string => `(?:${AMOUNT}${unit})?`;

/** Each form captures the amounts of these units, in this order. */
const UNITS_MS = [604_800_000, 86_400_000, 3_600_000, 60_000, 1_000, 1];
const WITH_UNITS = new RegExp(
  String.raw`^(?=\d)${['w', 'd', 'h', 'm', 's', 'ms'].map(part).join(String.raw`(?: (?=\d))?`)}$`,
);
/** `PT1H30M`, as a `Temporal.Duration` prints itself. */
const ISO_8601 = new RegExp(
  `^P(?!$)${part('W')}${part('D')}(?:T(?!$)${part('H')}${part('M')}${part('S')})?$`,
);
const SECONDS = new RegExp(`^${AMOUNT}$`);

/** Returns undefined unless the text is a whole number of milliseconds, from 0 to 2^53-1. */
export function parseDuration(text: string): number | undefined {
  const match = WITH_UNITS.exec(SECONDS.test(text) ? `${text}s` : text) ?? ISO_8601.exec(text);
  if (match === null) return undefined;
  const ms = UNITS_MS.reduce((sum, unitMs, i) => sum + multiply(match[i + 1], unitMs), 0);
  return Number.isSafeInteger(ms) ? ms : undefined;
}

/** Returns NaN for a fraction of a millisecond. Uses integers, because 1.1 is no exact float. */
function multiply(amount: string | undefined, unitMs: number): number {
  if (amount === undefined) return 0;
  if (!amount.includes('.')) return Number(amount) * unitMs;
  const [whole = '', fraction = ''] = amount.split('.');
  const [scaled, scale] = [
    BigInt(whole + fraction) * BigInt(unitMs),
    10n ** BigInt(fraction.length),
  ];
  return scaled % scale === 0n ? Number(scaled / scale) : NaN;
}
