/** Reads a size from the command line. */
import { UsageError } from '@kvstore/config';

const SIZE = /^(\d+(?:\.\d+)?) ?(?:([KMGT])(?:i?B)?|B)?$/i;

/** Units are powers of 1024, as in the configuration. Also accepts the output of `sizeText`. */
export function parseSize(size: string, argument: string): number {
  const [, amount, unit] = SIZE.exec(size) ?? [];
  const power = unit === undefined ? 0 : 1 + 'KMGT'.indexOf(unit.toUpperCase());
  const exact = Number(amount) * 1024 ** power;
  const bytes = power === 0 ? exact : Math.floor(exact);
  if (Number.isSafeInteger(bytes)) return bytes;
  throw new UsageError(
    `${argument} must be a size such as 4096, 500MB or 1.5GB, not ${JSON.stringify(size)}`,
  );
}
