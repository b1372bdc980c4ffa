/** The layouts of single numbers and strings, from which `layout.ts` builds larger ones. */
import { DecodeError } from './bytes.ts';
import {
  type Chain,
  isNodeId,
  type LogIndex,
  type LogPosition,
  type LogTimeMs,
  type NodeId,
  type Revision,
  type Term,
} from './identity.ts';
import { converted, type Layout, layout, struct } from './layout.ts';
import { decodeUtf8, encodeName, encodeUtf8 } from './utf8.ts';

const bytes8 = primitive<Uint8Array>('bytes8');
const bytes16 = primitive<Uint8Array>('bytes16');
const UTF8 = { fromStored: decodeUtf8, toStored: encodeUtf8 };

const name8 = layout<string>({
  read: (reader) => reader.name8(),
  write: (writer, name) => writer.bytes8(encodeName(name)),
});

const logIndex = primitive<LogIndex>('u64');
const term = primitive<Term>('u64');
const chain = primitive<Chain>('u64');
const logPosition: Layout<LogPosition> = struct({ index: logIndex, term, chain });

/** The number in the name of a string is the width of its length prefix, in bits. */
export const Field = {
  u8: primitive<number>('u8'),
  u16: primitive<number>('u16'),
  u32: primitive<number>('u32'),
  /** 0 to 2^53-1. */
  u64: primitive<number>('u64'),
  /** One byte, 0 or 1. */
  flag: layout<boolean>({
    read: (reader) => reader.flag(),
    write: (writer, value) => writer.u8(value ? 1 : 0),
  }),

  bytes8,
  bytes16,
  bytes32: primitive<Uint8Array>('bytes32'),
  text8: converted(bytes8, UTF8),
  text16: converted(bytes16, UTF8),
  /** The same bytes as `text8`, with a cache for names that recur often. */
  name8,
  /** A `name8`. */
  nodeId: converted<string, NodeId>(name8, { fromStored: validNodeId, toStored: (node) => node }),

  // Each of these is a u64.
  revision: primitive<Revision>('u64'),
  logTime: primitive<LogTimeMs>('u64'),
  logIndex,
  term,
  chain,
  /** Index, term and chain. */
  logPosition,
} as const;

/** The layout of the methods that have this name in both `ByteReader` and `ByteWriter`. */
function primitive<Value extends number | Uint8Array>(
  method: 'u8' | 'u16' | 'u32' | 'u64' | 'bytes8' | 'bytes16' | 'bytes32',
): Layout<Value> {
  return layout({
    read: (reader) => reader[method]() as Value,
    write: (writer, value) => writer[method](value as never),
  });
}

function validNodeId(name: string): NodeId {
  if (!isNodeId(name)) throw new DecodeError('bad node id');
  return name;
}
