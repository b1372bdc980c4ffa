/** `--dry-run`: takes the place of the writer, and shows the first records as they would be stored. */
import { isUtf8 } from 'node:buffer';
import { BYTES_TYPE, plural } from '@kvstore/std';
import { notice } from '../../terminal.ts';
import type { Output, Row } from '../output.ts';
import type { Imported } from './imported.ts';

export const SHOWN_MAX = 10;
/** No further records are shown once the values add up to this size. */
const SHOWN_BYTES_MAX = 1_048_576;

export class DryRun {
  readonly #shown: Row[] = [];
  #bytes = 0;
  #count = 0;
  #leftOut = 0;

  add(record: Imported): void {
    if (record.isLeased === true || (record.expiresAt ?? Infinity) <= Date.now()) {
      this.#leftOut += 1;
      return;
    }
    if (this.#count < SHOWN_MAX && this.#bytes < SHOWN_BYTES_MAX) this.#shown.push(rowOf(record));
    this.#count += 1;
    this.#bytes += record.value.length;
  }

  async report(output: Output): Promise<void> {
    await output.printRows(this.#shown);
    if (this.#leftOut > 0)
      notice(`left out ${plural(this.#leftOut, 'key')} that had a lease or had expired`);
    notice(`dry run: nothing was written; keys to import: ${this.#count}`);
  }
}

/** Uses the same fields as an export. */
function rowOf({
  key,
  value,
  contentType,
  contentEncoding,
  tags,
  ttlMs,
  expiresAt,
}: Imported): Row {
  const encoding = isUtf8(value) ? 'utf8' : 'base64';
  return {
    key,
    value: Buffer.from(value).toString(encoding),
    ...(encoding === 'base64' && { encoding }),
    content_type: contentType ?? BYTES_TYPE,
    ...(contentEncoding && { content_encoding: contentEncoding }),
    ...(tags && { tags }),
    ...(ttlMs && { ttl_seconds: ttlMs / 1_000 }),
    ...(expiresAt && { expires_at: new Date(expiresAt).toISOString() }),
  };
}
