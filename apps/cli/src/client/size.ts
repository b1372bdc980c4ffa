/** Reads a size from the command line. */
import { UsageError } from '@kvstore/config';
import { parseByteSize } from '@kvstore/options';

export function parseSize(size: string, argument: string): number {
  const bytes = parseByteSize(size);
  if (bytes !== undefined) return bytes;
  throw new UsageError(
    `${argument} must be a size such as 4096, 500MB or 1.5GB, not ${JSON.stringify(size)}`,
  );
}
