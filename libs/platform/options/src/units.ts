/**
 * A byte size is a number of bytes, or has a unit, as in `1.5GB` or `64 MiB`. All its units are powers
 * of 1024, as in BadgerDB's options.
 */
const BYTE_SIZE = /^(\d+(?:\.\d+)?) ?(?:([KMGT])(?:i?B)?|B)?$/i;

/** Returns undefined for anything but a size of 0 to 2^53-1 bytes. */
export function parseByteSize(text: string): number | undefined {
  const [, amount, unit] = BYTE_SIZE.exec(text) ?? [];
  if (unit === undefined) return ifSafeInteger(Number(amount));
  const power = 1 + 'KMGT'.indexOf(unit.toUpperCase());
  return ifSafeInteger(Math.floor(Number(amount) * 1024 ** power));
}

function ifSafeInteger(value: number): number | undefined {
  return Number.isSafeInteger(value) ? value : undefined;
}
