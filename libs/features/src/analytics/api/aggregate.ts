/**
 * `Aggregate`: count, sum, minimum and maximum of a JSON field over a prefix, at one revision. It
 * holds one slice of values (one reply of a storage) at a time, and a bounded number of groups.
 *
 * With `paged`, the scan may stop early, and return the totals of the keys so far with a cursor.
 *
 * Invariant: every key is counted once: in the totals (and in its group, if there are groups), or
 * under the reason for which it was skipped.
 */
import type { AggregateRequest, ReplyOf } from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import {
  CURSOR_POINT,
  decodeCursor,
  decodeKey,
  encodeCursor,
  entriesQuery,
  type Handler,
  parseJsonPointer,
  type Pointer,
  readStoredJson,
  Scan,
  Statistics,
  type Unreadable,
  valueAt,
} from '@kvstore/service';
import { RangeItemCursor, type RangeResult } from '@kvstore/state-machine';
import { Field, phrase, struct } from '@kvstore/std';

type Reason = Unreadable | 'no_field' | 'not_a_number' | 'no_group';

const GROUPS_MAX = 1_000;
const GROUP_LENGTH_MAX = 256;

/** What a cursor holds. */
const POSITION = struct({ at: CURSOR_POINT, resumeAt: Field.bytes16 });

export const aggregate: Handler<'Aggregate'> = async (request, context) => {
  const { prefix, revision, field, group_by: groupBy, cursor } = request;
  const totals = new Totals(request);
  const query = entriesQuery(request);
  // A cursor is valid only for a request with these same parameters.
  const cursorScope = ['aggregate', query.namespace, prefix, field, groupBy, revision];
  const scan = new Scan(request, context, phrase`raise it, or set paged and follow {next_cursor}`);
  // A paged request returns a cursor when its deadline is near (`isNearDeadline`).
  const shouldEndPage = (): boolean => request.paged && scan.isNearDeadline;
  // `at` is the state that all slices read, and `resumeAt` is the key at which the next one begins.
  let { at, resumeAt } = cursor === '' ? query : decodeCursor(cursor, cursorScope, POSITION.decode);
  do {
    const slice: RangeResult = await scan.readSlice({ ...query, at, resumeAt });
    ({ at, resumeAt } = slice);
    const items = new RangeItemCursor(slice.items);
    while (items.nextEntry()) totals.add(items);
    slice.release();
  } while (resumeAt !== undefined && !shouldEndPage());
  const position = resumeAt && POSITION.encode({ at, resumeAt });
  const next_cursor = position && encodeCursor(cursorScope, position);
  return { ...totals.reply(), revision: at.revision, next_cursor };
};

class Totals {
  /** If undefined, values are only counted. */
  readonly #field: Pointer | undefined;
  readonly #groupBy: Pointer | undefined;
  readonly #all = new Statistics();
  /** Keyed by the JSON of the group's value. */
  readonly #groups = new Map<string, Statistics>();
  readonly #skipped = new Map<Reason, { reason: Reason; keys: number; first_key: string }>();

  constructor({ field, group_by: groupBy }: AggregateRequest) {
    this.#groupBy = groupBy === '' ? undefined : parseJsonPointer(groupBy, 'group_by');
    // With `group_by`, an empty `field` asks only for counts. Without `group_by`, it is the JSON
    // pointer to the whole value.
    const onlyCounts = field === '' && groupBy !== '';
    this.#field = onlyCounts ? undefined : parseJsonPointer(field, 'field');
  }

  add(item: RangeItemCursor): void {
    // On failure, `readStoredJson` returns the reason as a string.
    const read = readStoredJson(item.record as NonNullable<RangeItemCursor['record']>);
    const reason = typeof read === 'string' ? read : this.#count(read.json);
    if (reason === undefined) return;
    const skipped = this.#skipped.get(reason);
    if (skipped !== undefined) skipped.keys += 1;
    else this.#skipped.set(reason, { reason, keys: 1, first_key: decodeKey(item.key) });
  }

  reply(): ReplyOf<'Aggregate'> {
    const groups = [...this.#groups].toSorted(([a], [b]) => (a < b ? -1 : 1));
    return {
      ...this.#summarize(this.#all),
      groups: groups.map(([group, each]) => ({ group, ...this.#summarize(each) })),
      skipped: [...this.#skipped.values()],
    };
  }

  /** Counts the value, or returns the reason for skipping it. */
  #count(json: unknown): Reason | undefined {
    // If values are only counted, 0 is a placeholder: `#summarize` then reports nothing but the
    // count.
    const value = this.#field === undefined ? 0 : valueAt(json, this.#field);
    if (value === undefined || value === null) return 'no_field';
    if (typeof value !== 'number' || !Number.isFinite(value)) return 'not_a_number';
    if (this.#groupBy !== undefined) {
      const group = valueAt(json, this.#groupBy);
      if (!isValidGroupValue(group)) return 'no_group';
      this.#groupOf(JSON.stringify(group)).add(value);
    }
    this.#all.add(value);
    return undefined;
  }

  #groupOf(name: string): Statistics {
    let group = this.#groups.get(name);
    if (group !== undefined) return group;
    if (this.#groups.size === GROUPS_MAX) {
      refuse(
        phrase`There are more than ${GROUPS_MAX} groups: use a longer prefix, or another {group_by}.`,
      );
    }
    group = new Statistics();
    this.#groups.set(name, group);
    return group;
  }

  #summarize(statistics: Statistics) {
    const { count, min, max } = statistics;
    if (count === 0 || this.#field === undefined) return { count };
    return { count, sum: statistics.sum, min, max };
  }
}

/**
 * A number can name a group only if it is a safe integer. Other numbers may have been rounded in
 * parsing, which would merge different groups.
 */
function isValidGroupValue(value: unknown): boolean {
  if (typeof value === 'string') return value.length <= GROUP_LENGTH_MAX;
  return typeof value === 'boolean' || Number.isSafeInteger(value);
}
