/**
 * A tail is a set of optional fields, to which a later release can add. A reader skips the tags that
 * it does not know.
 *
 *   const TAIL = tail({ holder: tagged(1, Field.text8), isFull: tagged(2, Field.flag) });
 *
 * Each field that is not undefined is a u8 tag, a u16 length and its value. Tags start at 1 and
 * ascend, so a tail has at most 255 fields, and none twice. An empty tail has no bytes, and is encoded
 * and decoded without an allocation.
 */
import { assert } from './assert.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter, DecodeError } from './bytes.ts';
import type { AnyLayout, Layout, ValueOf } from './layout.ts';

export const EMPTY_TAIL: Uint8Array = new Uint8Array(0);
const NO_FIELDS = Object.freeze({});
const TAG_MAX = 0xff;
const INITIAL_BYTES = 64;

export interface Tagged<Declared extends AnyLayout> {
  readonly tag: number;
  readonly layout: Declared;
}

type TaggedFields = Readonly<Record<string, Tagged<AnyLayout>>>;

export type TailValue<Declared extends TaggedFields> = {
  readonly [Name in keyof Declared]?: ValueOf<Declared[Name]['layout']> | undefined;
};

export type Tail<Value> = Pick<Layout<Value>, 'encode' | 'decode'>;

/** The fields are declared in the order of their tags. */
export function tail<Declared extends TaggedFields>(fields: Declared): Tail<TailValue<Declared>> {
  const all = Object.entries(fields).map(([name, { tag, layout }]) => ({ name, tag, layout }));
  const isAscending = all.every(({ tag }, i) => tag > (all[i - 1]?.tag ?? 0) && tag <= TAG_MAX);
  assert(isAscending, 'the tags of a tail must ascend from 1 to at most 255');
  const byTag = new Map(all.map((field) => [field.tag, field]));

  return {
    encode(value) {
      let writer: ByteWriter | undefined;
      for (const { name, tag, layout } of all) {
        if (value[name] === undefined) continue;
        const field = ByteWriter.pooled(INITIAL_BYTES);
        layout.write(field, value[name] as never);
        writer ??= ByteWriter.pooled(INITIAL_BYTES);
        writer.u8(tag).bytes16(field.finish());
      }
      return writer?.finish() ?? EMPTY_TAIL;
    },
    decode(bytes) {
      if (bytes.length === 0) return NO_FIELDS;
      const reader = new ByteReader(bytes);
      const value: Record<string, unknown> = {};
      let previousTag = 0;
      while (reader.remaining > 0) {
        const tag = reader.u8();
        if (tag <= previousTag) throw new DecodeError('the tags of a tail do not ascend');
        previousTag = tag;
        const content = reader.bytes16();
        const field = byTag.get(tag);
        if (field !== undefined) value[field.name] = field.layout.decode(content);
      }
      return value as TailValue<Declared>;
    },
  };
}

/** One field of a `tail`. Its tag is never reused for another one. */
export function tagged<Declared extends AnyLayout>(
  tag: number,
  layout: Declared,
): Tagged<Declared> {
  return { tag, layout };
}
