/**
 * `Usage`: the largest folders and keys below a prefix. A group is one folder or one key. Groups
 * arrive in the order of their keys, so each is complete before the next one begins, and memory
 * depends only on the limit.
 *
 * Invariant: a group is counted whole, in one page. A page is built from several answers of a
 * storage, called slices, and a slice may end inside a group. If the page ends there too, its
 * cursor carries that group's totals so far, and the group counts only in the page in which it
 * ends.
 */
import type { UsageRequest } from '@kvstore/api';
import {
  boundOf,
  CURSOR_POINT,
  decodeCursor,
  decodeKey,
  encodeCursor,
  type Handler,
  limitOf,
  requestedReadPoint,
  Scan,
  validatedNamespace,
} from '@kvstore/service';
import type { UsageGroup, UsageQuery, UsageResult } from '@kvstore/state-machine';
import { checked, equalBytes, Field, phrase, struct } from '@kvstore/std';

const GROUPS_DEFAULT = 100;
const GROUPS_MAX = 1_000;
/**
 * The largest count of keys or bytes accepted from a client's cursor. No real store reaches it, and
 * adding to it still gives exact integers.
 */
const COUNT_MAX = 2 ** 52;
/**
 * The open group before any group has been read. Adding it to `LargestGroups` has no effect,
 * because it is empty.
 */
const NO_GROUP: UsageGroup = { name: new Uint8Array(0), keys: 0, bytes: 0 };

const OPEN_GROUP = checked(
  struct({ name: Field.bytes16, keys: Field.u64, bytes: Field.u64 }),
  ({ keys, bytes }) =>
    Math.max(keys, bytes) > COUNT_MAX ? 'a group larger than any store' : undefined,
);

/** Where a scan continues. */
const POSITION = struct({
  at: CURSOR_POINT,
  resumeAt: Field.bytes16,
  /** The last group so far. It may continue in the next slice. */
  openGroup: OPEN_GROUP,
});

interface NamedGroup {
  readonly name: string;
  readonly keys: number;
  readonly bytes: number;
}

export const usage: Handler<'Usage'> = async (request, context) => {
  const { prefix, delimiter, cursor } = request;
  const largest = new LargestGroups(limitOf(request.limit, GROUPS_DEFAULT, GROUPS_MAX));
  const query = queryOf(request);
  const cursorScope = ['usage', query.namespace, prefix, delimiter, request.revision];
  // The string is the advice in the error message if the scan exceeds its timeout.
  const scan = new Scan(request, context, phrase`raise it, or set paged and follow {next_cursor}`);
  const start = cursor === '' ? undefined : decodeCursor(cursor, cursorScope, POSITION.decode);
  // A paged request returns a cursor when its deadline is near (`isNearDeadline`).
  const shouldEndPage = (): boolean => request.paged && scan.isNearDeadline;

  let { at, resumeAt } = start ?? query;
  let openGroup = start?.openGroup ?? NO_GROUP;
  do {
    const slice: UsageResult = await scan.readSlice({ ...query, at, resumeAt });
    at = slice.at;
    resumeAt = slice.resumeAt;
    for (const group of slice.groups) {
      if (equalBytes(group.name, openGroup.name)) {
        openGroup = sumOf(openGroup, group);
      } else {
        largest.add(openGroup);
        openGroup = group;
      }
    }
  } while (resumeAt !== undefined && !shouldEndPage());

  let nextCursor: string | undefined;
  if (resumeAt === undefined) largest.add(openGroup);
  else nextCursor = encodeCursor(cursorScope, POSITION.encode({ at, resumeAt, openGroup }));
  return {
    keys: largest.totalKeys,
    bytes: largest.totalBytes,
    groups: largest.sorted().map((group) => ({ ...group, folder: isFolder(group, request) })),
    revision: at.revision,
    next_cursor: nextCursor,
  };
};

function sumOf(a: UsageGroup, b: UsageGroup): UsageGroup {
  return { name: a.name, keys: a.keys + b.keys, bytes: a.bytes + b.bytes };
}

function isFolder({ name }: NamedGroup, { prefix, delimiter }: UsageRequest): boolean {
  return delimiter !== '' && name.slice(prefix.length).endsWith(delimiter);
}

function queryOf(request: UsageRequest): UsageQuery {
  return {
    kind: 'usage',
    namespace: validatedNamespace(request),
    prefix: boundOf(request, 'prefix'),
    delimiter: boundOf(request, 'delimiter'),
    at: requestedReadPoint(request),
    resumeAt: undefined,
  };
}

/** Adds up all groups and keeps the largest ones. In a tie, the earlier group wins. */
class LargestGroups {
  totalKeys = 0;
  totalBytes = 0;
  readonly #limit: number;
  #groups: NamedGroup[] = [];
  /** Only a group above this size can still be among the largest. */
  #thresholdBytes = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  add({ name, keys, bytes }: UsageGroup): void {
    this.totalKeys += keys;
    this.totalBytes += bytes;
    if (bytes <= this.#thresholdBytes) return;
    this.#groups.push({ name: decodeKey(name), keys, bytes });
    // Sort and trim the list only when it reaches twice the limit, instead of after every group.
    if (this.#groups.length < 2 * this.#limit) return;
    this.#groups = this.sorted();
    this.#thresholdBytes = this.#groups.at(-1)?.bytes ?? 0;
  }

  sorted(): NamedGroup[] {
    return this.#groups.toSorted((a, b) => b.bytes - a.bytes).slice(0, this.#limit);
  }
}
