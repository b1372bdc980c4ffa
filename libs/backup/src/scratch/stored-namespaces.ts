/**
 * Lists the namespaces of a scratch store (the temporary store of a restore), in order. The
 * `namespaces` query scans all keys to count them, which is not needed here. So each query is
 * stopped as early as possible, and the next one skips the rest of the namespace in which it
 * stopped.
 */
import type { NamespacesPosition } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { ScratchStore } from './scratch-store.ts';

/** Sorts after every key of a namespace, because keys have at most 1,024 bytes. */
const AFTER_ALL = new Uint8Array(1025).fill(0xff);

/** May also yield namespaces that had no live key at the revision. */
export function* storedNamespaces(scratch: ScratchStore, revision: Revision): Generator<string> {
  const at = { revision, logTime: undefined };
  let resumeAt: NamespacesPosition | undefined;
  do {
    // The callback says that time is up, which ends the page early.
    const found = scratch.ask({ kind: 'namespaces', at, resumeAt }, () => true);
    const last = found.resumeAt?.namespace;
    for (const { name } of found.namespaces) if (name !== last) yield name;
    if (last !== undefined) yield last;
    resumeAt = last === undefined ? undefined : { namespace: last, key: AFTER_ALL };
  } while (resumeAt !== undefined);
}
