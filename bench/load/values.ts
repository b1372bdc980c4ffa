/** The values that a comparison writes. They are the same in every run, and differ from each other. */
import { createCipheriv } from 'node:crypto';
import { positiveInteger, UsageError } from '../options.ts';

/** `json`: documents that compress like real ones. `random`: bytes that do not compress. */
export type ValueKind = 'json' | 'random';

const COUNT_MAX = 1_024;
const TOTAL_BYTES_MAX = 16 * 1024 * 1024;
export const BYTES_MIN = 64;
const WORDS =
  'ready pending running failed image volume mount secret config label owner policy restart network port limit request memory region zone replica service account token session cart order invoice address customer'.split(
    ' ',
  );

export class Values {
  readonly kind: ValueKind;
  readonly bytes: number;
  readonly all: readonly Buffer[];

  constructor(kind: ValueKind, bytes: number) {
    this.kind = kind;
    this.bytes = bytes;
    const noise = seededNoise();
    const length = Math.min(COUNT_MAX, Math.ceil(TOTAL_BYTES_MAX / bytes));
    this.all = Array.from({ length }, () =>
      kind === 'json' ? jsonDocument(bytes, noise) : noise(bytes),
    );
  }

  /** Parses `--values`, such as `json:2000`. */
  static parse(text: string): Values {
    const [kind, size = '', ...rest] = text.split(':');
    if ((kind !== 'json' && kind !== 'random') || rest.length > 0) {
      throw new UsageError(`--values takes json:BYTES or random:BYTES, not "${text}"`);
    }
    const bytes = positiveInteger('values', size);
    if (bytes < BYTES_MIN) throw new UsageError(`--values takes at least ${BYTES_MIN} bytes`);
    return new Values(kind, bytes);
  }

  get name(): string {
    return `${this.kind}:${this.bytes}`;
  }

  any(): Buffer {
    return anyOf(this.all);
  }

  has(value: Buffer): boolean {
    return this.all.some((each) => each.equals(value));
  }
}

export const SMALL_VALUES = new Values('json', 128);

export function anyOf<Item>(items: readonly Item[]): Item {
  return items[Math.floor(Math.random() * items.length)] as Item;
}

type Noise = (bytes: number) => Buffer;

function seededNoise(): Noise {
  const cipher = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16));
  return (bytes) => cipher.update(Buffer.alloc(bytes));
}

/** Returns a document of exactly `bytes` bytes: a list of records, and a note that fills the rest. */
function jsonDocument(bytes: number, noise: Noise): Buffer {
  const document = { id: noise(8).toString('hex'), items: [] as object[], note: '' };
  let free = bytes - JSON.stringify(document).length;
  for (;;) {
    const item = record(noise(16));
    const itemBytes = JSON.stringify(item).length + Math.min(document.items.length, ','.length);
    if (itemBytes > free) break;
    document.items.push(item);
    free -= itemBytes;
  }
  document.note = noise(free).toString('base64url').slice(0, free);
  return Buffer.from(JSON.stringify(document));
}

function record(noise: Buffer): object {
  const word = (at: number) => WORDS[noise.readUInt8(at) % WORDS.length];
  return {
    name: `${word(0)}-${word(1)}`,
    uid: noise.toString('hex', 8),
    state: word(2),
    count: noise.readUInt16BE(3),
    enabled: noise.readUInt8(5) % 2 === 0,
    tags: [word(6), word(7)],
  };
}
