/**
 * Follows several prefixes, with one view for each, and reads all of them at one revision.
 *
 * Each view shows whole revisions, but the views of one transaction change one after the other, and
 * a quiet view cannot tell that nothing is on its way. So `read` takes the store's revision, and
 * lists the keys of each prefix at it. A view that has these keys provides the values. The values
 * of any other prefix are listed.
 *
 * Why not one view of a range around the prefixes: it would need the right to read all keys between
 * them, and would hold those too.
 */
import type { CallContext } from '../calls/call-context.ts';
import type { Layer } from '../model/folder.ts';
import { LOADING, type ViewSnapshot } from '../live/view/source.ts';
import type { View } from '../live/view/view.ts';
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import type { ListOptions } from '../model/options.ts';
import { entriesIn, entriesOf, keysIn, pageOfKeys } from '../queries/entries.ts';
import { type ConfigState, haveSameRevisions } from './state.ts';

export interface ViewingClient {
  view(prefix: string): View<Entry>;
}

interface Followed {
  readonly prefix: string;
  readonly view: View<Entry>;
  /** Not `view.getSnapshot()`, which may be that of another login. */
  snapshot: ViewSnapshot<Entry>;
}

export class PrefixViews {
  readonly #context: CallContext;
  readonly #followed: readonly Followed[];
  readonly #signal: AbortSignal;
  #changed = Promise.withResolvers<void>();

  /** The views run until `signal` aborts. `prefixes` is not empty. */
  constructor(
    kv: ViewingClient,
    context: CallContext,
    prefixes: readonly string[],
    signal: AbortSignal,
  ) {
    this.#context = context.ofCaller().withoutSpans();
    this.#signal = signal;
    this.#followed = prefixes.map((prefix) => ({
      prefix,
      view: kv.view(prefix),
      snapshot: LOADING,
    }));
    // A view is shared, and may have failed for an earlier subscriber.
    this.retry();
    for (const followed of this.#followed) {
      const unsubscribe = followed.view.subscribe((snapshot) => {
        followed.snapshot = snapshot;
        this.#changed.resolve();
      });
      signal.addEventListener('abort', unsubscribe);
    }
    signal.addEventListener('abort', () => this.#changed.resolve());
  }

  get areConnected(): boolean {
    return this.#followed.every(({ snapshot }) => snapshot.isConnected);
  }

  /** The error of a view that has stopped. */
  get failure(): Error | undefined {
    return this.#followed.find(({ snapshot }) => snapshot.status === 'failed')?.snapshot.error;
  }

  /** Resolves when any view has a new snapshot, or the signal aborts. Only the latest call resolves. */
  nextChange(): Promise<void> {
    this.#changed = Promise.withResolvers();
    return this.#changed.promise;
  }

  retry(): void {
    for (const { view } of this.#followed) view.retry();
  }

  /** Returns a state that is at least as new as each view. Call it only if `areConnected`. */
  async read(): Promise<ConfigState> {
    const shown = this.#followed.map((followed) => ({ ...followed }));
    const [{ prefix, snapshot }] = shown as [Followed];
    if (shown.length === 1)
      return { revision: snapshot.revision, layers: [{ prefix, entries: snapshot.entries }] };
    const options = { limit: 1, signal: this.#signal };
    const { revision } = await pageOfKeys(this.#context, keysIn(prefix), options);
    return {
      revision,
      layers: await Promise.all(shown.map((followed) => this.#layerAt(revision, followed))),
    };
  }

  async #layerAt(revision: number, { prefix, snapshot }: Followed): Promise<Layer> {
    const keys = await this.#list(keysIn(prefix), revision);
    if (haveSameRevisions(keys, snapshot.entries)) return { prefix, entries: snapshot.entries };
    // With the consistency `eventual`, a read may reach an older copy than the view does.
    if (revision < snapshot.revision) {
      const message = `the store was read at revision ${revision}, but has reached ${snapshot.revision}`;
      throw new KvError('UNAVAILABLE', message, { retryable: true });
    }
    return { prefix, entries: await this.#list(entriesIn(prefix), revision) };
  }

  async #list(pages: ReturnType<typeof keysIn>, revision: number): Promise<readonly Entry[]> {
    const entries: Entry[] = [];
    // Revision 0 is the empty store, but a request takes it for the present.
    if (revision === 0) return entries;
    const options: ListOptions = { revision, signal: this.#signal };
    for await (const entry of entriesOf(this.#context, pages, options)) entries.push(entry);
    return entries;
  }
}
