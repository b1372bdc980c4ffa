/** Splits a stream of mirror items into parts that each fit into one command. */
import { type MirrorItem, writeMirrorItem } from '@kvstore/state-machine';
import { ByteWriter } from '@kvstore/std';

/**
 * The limits of one part. An item above the byte limit still gets a part. The item limit keeps a
 * part from delaying other log entries for long.
 */
const PART_MAX = { bytes: 224 * 1024, items: 2_000 } as const;

export class Parts {
  readonly #finishedParts: Uint8Array[] = [];
  #writer = new ByteWriter();
  #itemsInCurrentPart = 0;
  #finishedBytes = 0;

  /** The size of all parts, including the unfinished one. */
  get bytes(): number {
    return this.#finishedBytes + this.#writer.length;
  }

  add(item: MirrorItem): void {
    const isFull = this.#writer.length + payloadBytesOf(item) > PART_MAX.bytes;
    if (isFull || this.#itemsInCurrentPart === PART_MAX.items) this.#endPart();
    writeMirrorItem(this.#writer, item);
    this.#itemsInCurrentPart += 1;
  }

  finish(): readonly Uint8Array[] {
    this.#endPart();
    return this.#finishedParts;
  }

  #endPart(): void {
    if (this.#itemsInCurrentPart === 0) return;
    this.#finishedBytes = this.bytes;
    this.#finishedParts.push(this.#writer.finish());
    this.#writer = new ByteWriter();
    this.#itemsInCurrentPart = 0;
  }
}

export function partsOf(items: Iterable<MirrorItem>): readonly Uint8Array[] {
  const parts = new Parts();
  for (const item of items) parts.add(item);
  return parts.finish();
}

/**
 * The size of an item's value. Its key and attributes are not counted, because `PART_MAX` leaves
 * room for them in a command.
 */
function payloadBytesOf(item: MirrorItem): number {
  if (item.kind === 'put') return item.content.value.length;
  if (item.kind === 'chunk') return item.bytes.length;
  if (item.kind === 'access') return item.document.length;
  return item.kind === 'definition' ? (item.body?.length ?? 0) : 0;
}
