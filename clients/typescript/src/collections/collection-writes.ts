/** The writes of a collection, which need more than the public methods of a client offer. */
import type { CallContext } from '../calls/call-context.ts';
import type { StringForm } from '../calls/single-keys.ts';
import {
  patchIfValid,
  patchKey,
  type PatchOptions,
  patchText,
  type ResultCheck,
} from '../keys/patch.ts';
import { type Change, update, type UpdateGuard } from '../keys/update.ts';
import { put, putLater } from '../keys/writes.ts';
import type { Entry } from '../model/entry.ts';
import {
  callOptionsOf,
  type MessageOptions,
  type PutOptions,
  type ReadOptions,
} from '../model/options.ts';
import type { Written } from '../model/written.ts';

export interface CollectionWrites {
  put(key: string, value: unknown, options: PutOptions): Promise<Written>;
  /** Writes a value that is still being validated. Later calls on the key do not overtake it. */
  putLater(key: string, value: Promise<unknown>, options: PutOptions): Promise<Written>;
  patch(key: string, patch: unknown, options: PatchOptions, check: ResultCheck): Promise<Written>;
  update(
    key: string,
    change: Change<unknown>,
    options: MessageOptions,
  ): Promise<Written | undefined>;
}

/** The public methods that `writesThrough` uses. */
export interface WritingClient {
  get(key: string, options?: ReadOptions): Promise<Entry | undefined>;
  put(key: string, value: unknown, options?: PutOptions): Promise<Written>;
  patch(key: string, patch: unknown, options?: PatchOptions): Promise<Written>;
  update(
    key: string,
    change: Change<unknown>,
    options?: MessageOptions,
  ): Promise<Written | undefined>;
}

/** A schema in the store may refuse a string as plain text, so a collection then resends it as JSON. */
const STRINGS: StringForm = 'text-or-json';

export function writesIn(context: CallContext, guard: UpdateGuard): CollectionWrites {
  return {
    put: (key, value, options) => put(context, key, value, options, STRINGS),
    putLater: (key, value, options) => putLater(context, key, value, options, STRINGS),
    patch: (key, patch, options, check) => patchKey(context, key, patch, options, check),
    update: (key, change, options) => update(context, guard, key, change, options, STRINGS),
  };
}

/** For a collection that a program has constructed on a client of its own making. */
export function writesThrough(kv: WritingClient): CollectionWrites {
  return {
    put: (key, value, options) => kv.put(key, value, options),
    putLater: async (key, value, options) => kv.put(key, await value, options),
    patch: (key, patch, options, check) =>
      patchIfValid(key, patchText(patch), options, {
        read: () => kv.get(key, callOptionsOf(options)),
        check,
        send: (guarded) => kv.patch(key, patch, guarded),
      }),
    update: (key, change, options) => kv.update(key, change, options),
  };
}
