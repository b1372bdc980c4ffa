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
    const found = scratch.query({ kind: 'namespaces', at, resumeAt }, () => true);
    // The namespace in which the query stopped may or may not be listed in `found.namespaces`.
    // Yield it exactly once, because the next query skips it.
    const stoppedIn = found.resumeAt?.namespace;
    for (const { name } of found.namespaces) if (name !== stoppedIn) yield name;
    if (stoppedIn !== undefined) yield stoppedIn;
    resumeAt = stoppedIn === undefined ? undefined : { namespace: stoppedIn, key: AFTER_ALL };
  } while (resumeAt !== undefined);
}
