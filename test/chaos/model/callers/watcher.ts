/** Keeps one watch of a caller open until it is stopped, resumes it after each failure, and records its messages. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { WatchedEvent, WatchMessage, WatchQuery } from '../history.ts';
import { reads } from '../people.ts';
import { fieldPathsOf } from '../reach/request-fields.ts';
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
    const { color, colors, isByCreation, window, part = {}, fromRevision } = query;
    const isSentByStore = color !== undefined || colors || isByCreation || window || 'key' in part;
    const isListed = caller.client !== undefined && fromRevision === undefined && !isSentByStore;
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
    const { wire, scene } = this.caller;
    const { fromRevision, isBatched, mayGrow = false, previous } = this.query;
    const request = this.#request();
    const isView = wire instanceof ClientWire && fromRevision === undefined && !isBatched;
    const replies = isView ? wire.view(request, signal, mayGrow) : wire.watch(request, signal);
    for await (const { revision, snapshot, events = [], hasGrown } of wholeReplies(replies)) {
      if (this.#messages.length === 0)
        for (const path of fieldPathsOf('Watch', request)) scene.history.usedFields.add(path);
      const isSnapshot = snapshot !== undefined;
      this.#messages.push({
        time: performance.now(),
        revision,
        isSnapshot,
        events: events.map((event) => watchedEventOf(event, previous && !isSnapshot)),
        hasGrown,
      });
    }
  }

  #request(): WatchRequest {
    const { prefix, part, previous, color, colors, isByCreation, window } = this.query;
    const { fromRevision, mayStartOver, progressMs } = this.query;
    const { revision } = this;
    const time = this.#messages.length === 0 ? this.query.time : undefined;
    return {
      ...(part ?? { prefix }),
      previous,
      ...window,
      current: fromRevision === undefined || mayStartOver === true,
      ...(time === undefined ? revision !== undefined && { from_revision: revision } : { time }),
      ...(color !== undefined && { index: indexOf(prefix)!, eq: [color] }),
      ...(colors && { index: indexOf(prefix)!, ...colors }),
      ...(isByCreation && { index: CREATION_INDEX.name }),
      ...(progressMs !== undefined && { progress_ms: progressMs }),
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

/** Joins the pages of each snapshot. Until it is complete, they and the progress messages between them have the revision 0. */
export async function* wholeReplies(replies: AsyncIterable<ViewReply>): AsyncGenerator<ViewReply> {
  let pages: readonly WireEvent[] = [];
  for await (const reply of replies) {
    const { revision, snapshot, events = [] } = reply;
    if (snapshot !== undefined) pages = snapshot.first ? events : [...pages, ...events];
    if (revision > 0) yield snapshot === undefined ? reply : { ...reply, events: pages };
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
