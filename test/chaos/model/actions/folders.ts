/** Conditions on ranges, and the revisions of a folder. */
import type { Caller } from '../callers/caller.ts';
import { reads, writes } from '../people.ts';
import { attributionOf } from '../rules/authors.ts';
import type { State } from '../rules/change-log.ts';
import { difference } from '../rules/difference.ts';
import { drawOpenKeyBounds, isWithin, type KeyBounds } from '../selections.ts';
import { JSON_TYPE } from '../values.ts';
import { drawKey, drawPrefix, drawPresentLevel } from './choices.ts';
import { deleteKey, putKey, putStep } from './single-keys.ts';

/** Counts a range, often changes a key, and then requires that the range is as it was counted. */
export async function checkedRange(caller: Caller): Promise<void> {
  const { dice, scene } = caller;
  const [key, other] = [drawKey(caller), drawKey(caller)];
  const folder = drawPrefix(caller);
  // Other callers keep writing in a folder, so only in a narrow range is a removal the only change.
  const range = dice.pick<KeyBounds & { readonly prefix: string }>([
    { prefix: other },
    { prefix: other },
    { prefix: folder },
    { prefix: folder, ...drawOpenKeyBounds(dice, folder) },
  ]);
  const { prefix } = range;
  const listed = await caller.send('List', { ...range, count_only: true }, [reads(prefix)]);
  if (listed.reply === undefined) return;
  const { revision = 0, count = 0 } = listed.reply;
  const mayWrite = (name: string) => scene.rights.allows(caller.person, writes(name));
  if (mayWrite(other) && dice.oneIn(2))
    await (dice.oneIn(2) ? putKey(caller, other) : deleteKey(caller, other));

  const value = mayWrite(key) && !dice.oneIn(4) ? caller.drawDocument(key, 100) : undefined;
  const request = {
    if_unchanged: [{ ...range, revision, count }],
    success: value ? [{ type: 'put', key, value, content_type: JSON_TYPE } as const] : [],
  };
  const needs = [reads(prefix), ...(value ? [writes(key)] : [])];
  const { call, reply } = await caller.send('Transaction', request, needs);
  const succeeded = reply?.succeeded ?? false;
  const mismatch = (state: State) => {
    const entries = state.list(prefix).filter((entry) => isWithin(entry.key, range));
    const holds = entries.length === count && entries.every((it) => it.modRevision <= revision);
    return difference({ succeeded }, { succeeded: holds });
  };
  if (reply !== undefined && (!succeeded || !value))
    return caller.observe(call, { revision: reply.revision, mismatch });
  if (!value) return;
  const mismatchBeforePut = (after: State) =>
    mismatch(after.log.at(after.revision - 1, after.log.at(after.revision).get(key)?.writtenAtMs));
  caller.claim(
    { call, keys: [key], plan: () => ({ success: [putStep(key, value)] }) },
    reply && { changed: true, revision: reply.revision, mismatch: mismatchBeforePut },
  );
}

export async function revisions(caller: Caller): Promise<void> {
  const prefix = drawPrefix(caller);
  const level = drawPresentLevel(caller);
  const request = { prefix, limit: 3, ...level.fields };
  const { call, reply } = await caller.send('Revisions', request, [reads(prefix)]);
  if (reply === undefined) return;
  const pages = [reply];
  // A weak read may get its next page from a storage that lags further.
  if (reply.next_cursor && level.at(undefined).weakFrom === undefined) {
    const cursor = reply.next_cursor;
    const next = await caller.send('Revisions', { ...request, cursor }, [reads(prefix)]);
    if (next.reply !== undefined) pages.push(next.reply);
  }
  const all = pages.flatMap((page) => page.revisions ?? []);
  const told = all
    .filter(({ revision = 0 }) => revision > caller.scene.base)
    .map(({ revision, changes = [], ...attributed }) => ({
      revision,
      attribution: attributionOf(attributed),
      changes: changes.map(({ type = '', key }) => `${type.toLowerCase()} ${key}`).toSorted(),
    }));
  const { next_cursor: hasMore, oldest = 0 } = pages.at(-1) ?? {};
  const mismatch = ({ log, revision: current }: State) => {
    const stored = [...log.byRevision]
      .filter(([revision]) => revision <= current && revision > oldest)
      .map(([revision, changes]) => ({
        revision,
        attribution: attributionOf(changes[0] ?? {}),
        changes: changes
          .filter(({ key }) => key.startsWith(prefix))
          .map(({ type, key }) => `${type} ${key}`)
          .toSorted(),
      }))
      .filter(({ changes }) => changes.length > 0);
    return difference(
      told,
      stored.toReversed().slice(0, hasMore ? all.length : request.limit * pages.length),
    );
  };
  caller.observe(call, { ...level.at(reply.revision), mismatch });
}
