/** Keeps one watch of a caller open until it is stopped, resumes it after each failure, and records its messages. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { WatchedEvent, WatchMessage, WatchQuery } from '../history.ts';
import { reads } from '../people.ts';
import { CREATION_INDEX, indexOf, seenOf } from '../values.ts';
import { ClientWire, type ViewReply } from '../wires/client-wire.ts';
import { CallError, NO_ANSWER, type WatchRequest, type WireEvent } from '../wires/wire.ts';
import type { Caller } from './caller.ts';

const PAUSE_MS = 200;

export class Watcher {
  readonly caller: Caller;
  readonly query: WatchQuery;
  readonly #messages: WatchMessage[] = [];
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(caller: Caller, query: WatchQuery) {
    this.caller = caller;
    this.query = query;
    const { name, person, scene } = caller;
    const isLiveQuery = query.color !== undefined || query.isByCreation || query.window;
    const isListed =
      caller.client !== undefined && query.fromRevision === undefined && !isLiveQuery;
    scene.history.watches.push({ caller: name, person, query, messages: this.#messages, isListed });
    this.#running = this.#run();
  }

  /** The revision up to which everything has arrived. */
  get revision(): number | undefined {
    return this.#messages.at(-1)?.revision ?? this.query.fromRevision;
  }

  get isAllowed(): boolean {
    return this.caller.scene.rights.allows(this.caller.person, reads(this.query.prefix));
  }

  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const began = performance.now();
      const attempt = new AbortController();
      const received = this.#messages.length;
      const error = await this.#follow(AbortSignal.any([signal, attempt.signal])).then(
        () => new CallError(NO_ANSWER, 'the watch has ended'),
        (thrown: unknown) => thrown,
      );
      attempt.abort();
      if (signal.aborted) return;
      this.#recordFailure(began, error, this.#messages.length > received);
      if (!this.isAllowed) return;
      await sleep(PAUSE_MS);
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    let pages: WatchedEvent[] = [];
    const { wire } = this.caller;
    // The client's watch does not say where a snapshot begins.
    const isView = wire instanceof ClientWire && this.query.fromRevision === undefined;
    const replies: AsyncIterable<ViewReply> = isView
      ? wire.view(this.#request(), signal, this.query.mayGrow === true)
      : wire.watch(this.#request(), signal);
    for await (const { revision, snapshot, events = [], hasGrown } of replies) {
      const isSnapshot = snapshot !== undefined;
      const page = events.map((event) => watchedEventOf(event, this.query.previous && !isSnapshot));
      pages = isSnapshot && !snapshot.first ? [...pages, ...page] : page;
      // Messages have the revision 0 until a snapshot is complete.
      if (revision > 0)
        this.#messages.push({
          time: performance.now(),
          revision,
          isSnapshot,
          events: pages,
          hasGrown,
        });
    }
  }

  #request(): WatchRequest {
    const { prefix, previous, color, isByCreation, window, fromRevision, mayStartOver } =
      this.query;
    const { revision } = this;
    return {
      prefix,
      previous,
      ...window,
      current: fromRevision === undefined || mayStartOver === true,
      ...(revision !== undefined && { from_revision: revision }),
      ...(color !== undefined && { index: indexOf(prefix)!, eq: [color] }),
      ...(isByCreation && { index: CREATION_INDEX.name }),
    };
  }

  #recordFailure(began: number, error: unknown, wasOpen: boolean): void {
    const { name: caller, person, scene, client } = this.caller;
    const code = error instanceof CallError ? error.code : 'AN_EXCEPTION';
    const call = {
      caller,
      person,
      name: 'Watch',
      request: JSON.stringify(this.query),
      needs: [reads(this.query.prefix)],
      answerCodes: [],
      call: began,
      return: performance.now(),
      code,
      detail: String(error),
    };
    scene.history.calls.push(call);
    if (client === undefined || !wasOpen || code === 'PERMISSION_DENIED') return;
    const reason = `an open watch of the client gave up with ${code}`;
    scene.history.violations.push({ rule: 'progress', reason, calls: [call] });
  }
}

export function watchedEventOf(event: WireEvent, hasPrevious = false): WatchedEvent {
  const { type = '', key = '', mod_revision: modRevision = 0 } = event;
  const entry = type === 'put' ? seenOf(event) : { modRevision };
  const previous = hasPrevious ? seenOf(event.previous) : undefined;
  // A large revision may leave out previous values of any size.
  const isOmitted = previous !== undefined && event.previous?.omitted_bytes !== undefined;
  return { type, key, entry, previous: isOmitted ? { ...previous, value: undefined } : previous };
}
