/**
 * `Usage`: the largest folders and keys below a prefix. Groups arrive in the order of their keys, so
 * each is complete before the next one begins, and memory depends only on the limit.
 *
 * Invariant: a group is counted whole, in one page. A cursor carries the group that is still open.
 */
import type { UsageRequest } from '@kvstore/api';
import {
  boundOf,
  decodeCursor,
  encodeCursor,
  type Handler,
  knownNamespace,
  limitOf,
  pointOf,
  readPoint,
  Scan,
  textOf,
  writePoint,
} from '@kvstore/service';
import type { UsageGroup, UsageQuery, UsageResult } from '@kvstore/state-machine';
import { ByteReader, ByteWriter, equalBytes } from '@kvstore/std';

const GROUPS_DEFAULT = 100;
const GROUPS_MAX = 1_000;
const NO_GROUP: UsageGroup = { name: new Uint8Array(0), keys: 0, bytes: 0 };

export const usage: Handler<'Usage'> = async (request, context) => {
  const { prefix, delimiter, cursor } = request;
  const largest = new Largest(limitOf(request.limit, GROUPS_DEFAULT, GROUPS_MAX));
  const query = queryOf(request);
  const listing = ['usage', query.namespace, prefix, delimiter, request.revision];
  const scan = new Scan(request, context, 'raise it, or set paged and follow next_cursor');
  let { at, resumeAt, open } =
    cursor === '' ? { ...query, open: NO_GROUP } : decodeCursor(cursor, listing, readPosition);
  do {
    const slice: UsageResult = await scan.ask({ ...query, at, resumeAt });
    ({ at, resumeAt } = slice);
    for (const group of slice.groups) {
      if (equalBytes(group.name, open.name)) {
        open = { name: open.name, keys: open.keys + group.keys, bytes: open.bytes + group.bytes };
      } else {
        largest.add(open);
        open = group;
      }
    }
  } while (resumeAt !== undefined && !(request.paged && scan.isLate));
  if (resumeAt === undefined) largest.add(open);
  const position = resumeAt && writePoint(new ByteWriter(), at).bytes16(resumeAt);
  position?.bytes16(open.name).u64(open.keys).u64(open.bytes);
  return {
    keys: largest.keys,
    bytes: largest.bytes,
    groups: largest.sorted().map((group) => ({
      ...group,
      folder: delimiter !== '' && group.name.slice(prefix.length).endsWith(delimiter),
    })),
    revision: at.revision,
    next_cursor: position && encodeCursor(listing, position.finish()),
  };
};

function queryOf(request: UsageRequest): UsageQuery {
  return {
    kind: 'usage',
    namespace: knownNamespace(request),
    prefix: boundOf(request, 'prefix'),
    delimiter: boundOf(request, 'delimiter'),
    at: pointOf(request),
    resumeAt: undefined,
  };
}

/** point · u16+key to resume at · the open group: u16+name · u64 keys · u64 bytes */
function readPosition(bytes: Uint8Array) {
  const reader = new ByteReader(bytes);
  const [at, resumeAt] = [readPoint(reader), reader.bytes16()];
  const open: UsageGroup = { name: reader.bytes16(), keys: reader.u64(), bytes: reader.u64() };
  reader.end();
  return { at, resumeAt, open };
}

/** The totals of all groups, and the largest ones. Of equal ones, the first stays. */
class Largest {
  keys = 0;
  bytes = 0;
  readonly #limit: number;
  #groups: { readonly name: string; readonly keys: number; readonly bytes: number }[] = [];
  /** A group of this size cannot be among them any more. */
  #floor = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  add({ name, keys, bytes }: UsageGroup): void {
    this.keys += keys;
    this.bytes += bytes;
    if (bytes <= this.#floor) return;
    if (this.#groups.push({ name: textOf(name), keys, bytes }) < 2 * this.#limit) return;
    this.#groups = this.sorted();
    this.#floor = this.#groups.at(-1)?.bytes ?? 0;
  }

  sorted() {
    return this.#groups.toSorted((a, b) => b.bytes - a.bytes).slice(0, this.#limit);
  }
}
