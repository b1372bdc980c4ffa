/** The history of a folder, by revisions. */
import type { CallContext } from '../calls/call-context.ts';
import type { ReplyOf } from '../http/operation-call.ts';
import { checkOptions, checkText } from '../model/checks.ts';
import { CALL_RULES, type CallOptions, callOptionsOf } from '../model/options.ts';

/** What one revision changed. For the values, get a key at `revision` and at the one before it. */
export interface Revision {
  readonly revision: number;
  readonly time: Date;
  /**
   * The caller that wrote, or the store's own work in parentheses, such as `(expiry)`. Absent without
   * a login, or if the reader may not see it.
   */
  readonly author?: string;
  readonly message?: string;
  /** The first changes: at most 4,096, with at most 256 KiB of keys. */
  readonly changes: readonly KeyChange[];
  /** The number of changed keys with the prefix, including those that `changes` leaves out. */
  readonly changeCount: number;
}

export interface KeyChange {
  readonly type: 'put' | 'delete' | 'expire';
  readonly key: string;
  /** 1 if a put created the key, and 0 after a removal. */
  readonly version: number;
}

export async function* revisions(
  context: CallContext,
  prefix: string,
  options: CallOptions,
): AsyncGenerator<Revision, void, undefined> {
  checkText(prefix, 'the prefix');
  checkOptions(options, CALL_RULES);
  let cursor: string | undefined = '';
  while (cursor !== undefined) {
    const page: ReplyOf<'Revisions'> = await context.call(
      'Revisions',
      { prefix, cursor },
      callOptionsOf(options),
    );
    for (const {
      revision = 0,
      time = '',
      changes = [],
      change_count = 0,
      author,
      message,
    } of page.revisions ?? [])
      yield {
        revision,
        time: new Date(time),
        ...(author !== undefined && { author }),
        ...(message !== undefined && { message }),
        changes: changes.map(({ type, key = '', version = 0 }) => ({
          type: type as KeyChange['type'],
          key,
          version,
        })),
        changeCount: change_count,
      };
    cursor = page.next_cursor;
  }
}
