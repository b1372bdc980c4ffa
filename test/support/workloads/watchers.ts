/**
 * Clients that watch all the time, whatever happens to the cluster: when a stream ends, the client
 * resumes after its last revision, at the next gateway. The received events are compared with the
 * history.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { crash } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { GrpcTestClient } from '../../../apps/gateway/test-support/grpc-client.ts';
import type { Cluster } from '../cluster.ts';

const PAUSE_MS = 100;
const PROGRESS_MS = 500;

interface Told {
  readonly revision: number;
  readonly events: readonly { readonly key: string }[];
}

/**
 * Reads one stream from its start to its end. If `after` is undefined, the watch starts at the
 * current revision.
 */
type Stream = (
  prefix: string,
  after: number | undefined,
  gateway: number,
  tell: (told: Told) => void,
  over: AbortSignal,
) => Promise<void>;

export type WatcherProtocol = 'grpc' | 'sse' | 'websocket' | 'graphql';

const open = new Set<Watchers>();

/** Closes the watchers that a failed test left running: call it in `afterEach`. */
export function closeLeftoverWatchers(): void {
  for (const watchers of open) watchers.close();
}

export class Watchers {
  readonly #all: Watcher[] = [];
  readonly #clients: readonly GrpcTestClient[];
  readonly #http: readonly string[];
  readonly #over = new AbortController();

  constructor(cluster: Cluster) {
    this.#clients = cluster.grpc.map((address) => new GrpcTestClient(portOf(address)));
    this.#http = cluster.http;
    setMaxListeners(0, this.#over.signal);
    open.add(this);
  }

  /** Resolves when every watch is open. */
  async add(protocol: WatcherProtocol, prefixes: readonly string[]): Promise<void> {
    const stream = this.#streams[protocol];
    const added = prefixes.map(
      (prefix) => new Watcher(protocol, prefix, stream, this.#over.signal),
    );
    this.#all.push(...added);
    await eventually('all watchers are open', () => added.every(({ last }) => last !== undefined));
  }

  get reconnects(): number {
    return this.#all.reduce((sum, { connects }) => sum + connects - 1, 0);
  }

  /**
   * Checks what each watcher received up to `revision`. A write whose client gave up may still
   * commit after that.
   */
  async stop(revision: number): Promise<void> {
    const history: Told[] = [];
    const keep = (told: Told): void => void history.push(told);
    const reader = new Watcher('grpc', '', this.#grpc, this.#over.signal, 0, keep);
    await eventually('the history is read', () => (reader.last ?? 0) >= revision);
    const cases = this.#all.map((watcher) => {
      const expected = watcher.shareOf(history).filter((each) => each.revision <= revision);
      // A subscription of GraphQL cannot ask for progress, and gets it only every 30 s.
      const end = watcher.protocol === 'graphql' ? (expected.at(-1)?.revision ?? 0) : revision;
      return { watcher, expected: expected.map(lineOf), end };
    });
    const behind = (): readonly string[] =>
      cases
        .filter(({ watcher, end }) => (watcher.last ?? 0) < end)
        .map(({ watcher }) => `${watcher.protocol} "${watcher.prefix}" at ${watcher.last}`);
    await eventually(
      () => `all were told up to ${revision}, also ${behind().slice(0, 20).join(', ')}`,
      () => behind().length === 0,
    );
    this.close();
    for (const { watcher, expected } of cases) {
      const { prefix, began } = watcher;
      const told = watcher.told.filter((line) => !(Number.parseInt(line) > revision));
      const at = [...expected, undefined].findIndex((each, i) => each !== told[i]);
      if (at === -1) continue;
      const found = told.slice(Math.max(0, at - 2), at + 3).join(' | ');
      throw new Error(
        `"${prefix}" from ${began}: expected ${expected[at]} at ${at}, found ${found}`,
      );
    }
  }

  close(): void {
    open.delete(this);
    this.#over.abort();
    for (const client of this.#clients) client.close();
  }

  readonly #grpc: Stream = async (prefix, after, gateway, tell, over) => {
    const client = this.#clients[gateway % this.#clients.length] as GrpcTestClient;
    const call = client.stream('Watch', {
      prefix,
      progress_ms: PROGRESS_MS,
      ...(after !== undefined && { from_revision: after }),
    });
    const stop = (): void => call.cancel();
    over.addEventListener('abort', stop);
    call.on('data', tell);
    call.on('error', () => undefined);
    await new Promise((resolve) => call.once('close', resolve));
    over.removeEventListener('abort', stop);
  };

  readonly #sse: Stream = async (prefix, after, gateway, tell, over) => {
    const http = this.#http[gateway % this.#http.length];
    const headers: Record<string, string> =
      after === undefined ? {} : { 'last-event-id': String(after) };
    const url = `${http}/api/v1/watch/${prefix}?progress_ms=${PROGRESS_MS}`;
    const answer = await fetch(url, { headers, signal: over });
    if (answer.status !== 200 || answer.body === null) return;
    let text = '';
    for await (const chunk of answer.body.pipeThrough(new TextDecoderStream())) {
      const blocks = (text + chunk).split('\n\n');
      text = blocks.pop() ?? '';
      for (const block of blocks) {
        const data = JSON.parse(block.slice(block.indexOf('data: ') + 6)) as Partial<Told>;
        if (data.revision !== undefined)
          tell({ revision: data.revision, events: data.events ?? [] });
      }
    }
  };

  readonly #websocket: Stream = async (prefix, after, gateway, tell, over) => {
    const socket = new WebSocket(`${this.#address(gateway)}/api/v1/watch`);
    const stop = (): void => socket.terminate();
    over.addEventListener('abort', stop);
    socket.on('open', () => {
      const range = { prefix, from_revision: after, progress_ms: PROGRESS_MS };
      socket.send(JSON.stringify({ op: 'subscribe', id: 1, ...range }));
    });
    socket.on('message', (text: Buffer) => {
      const {
        op,
        revision,
        events = [],
      } = JSON.parse(text.toString()) as Partial<Told> & {
        readonly op: string;
      };
      if (op === 'error') socket.close();
      else if (revision !== undefined) tell({ revision, events });
    });
    socket.on('error', () => undefined);
    await new Promise((resolve) => socket.once('close', resolve));
    over.removeEventListener('abort', stop);
  };

  readonly #graphql: Stream = async (prefix, after, gateway, tell, over) => {
    const client = createClient({
      url: `${this.#address(gateway)}/graphql`,
      webSocketImpl: WebSocket,
      retryAttempts: 0,
    });
    const variables = { prefix, from: after };
    await new Promise<void>((resolve) => {
      over.addEventListener('abort', () => resolve());
      client.subscribe<{ readonly watch: Told }>(
        { query: SUBSCRIPTION, variables },
        {
          next: ({ data }) => data?.watch && tell(data.watch),
          error: () => resolve(),
          complete: () => resolve(),
        },
      );
    });
    client.terminate();
  };

  readonly #streams: Readonly<Record<WatcherProtocol, Stream>> = {
    grpc: this.#grpc,
    sse: this.#sse,
    websocket: this.#websocket,
    graphql: this.#graphql,
  };

  #address(gateway: number): string {
    return String(this.#http[gateway % this.#http.length]).replace('http', 'ws');
  }
}

const SUBSCRIPTION = `subscription ($prefix: String!, $from: BigInt) {
  watch(prefix: $prefix, fromRevision: $from) { revision events { key } }
}`;

class Watcher {
  readonly protocol: WatcherProtocol;
  readonly prefix: string;
  readonly told: string[] = [];
  began = 0;
  connects = 0;
  last: number | undefined;

  constructor(
    protocol: WatcherProtocol,
    prefix: string,
    stream: Stream,
    over: AbortSignal,
    last?: number,
    hear?: (told: Told) => void,
  ) {
    this.protocol = protocol;
    this.prefix = prefix;
    this.last = last;
    this.#run(stream, over, hear).catch(crash);
  }

  /** The part of `history` that this watcher must receive. */
  shareOf(history: readonly Told[]): readonly Told[] {
    return history.flatMap(({ revision, events: all }) => {
      const events = all.filter(({ key }) => key.startsWith(this.prefix));
      return revision > this.began && events.length > 0 ? [{ revision, events }] : [];
    });
  }

  async #run(stream: Stream, over: AbortSignal, hear?: (told: Told) => void): Promise<void> {
    for (let gateway = this.prefix.length; !over.aborted; gateway++) {
      this.connects += 1;
      const tell = (told: Told): void => {
        this.#tell(told);
        if (told.events.length > 0) hear?.(told);
      };
      await stream(this.prefix, this.last, gateway, tell, over).catch(() => undefined);
      if (!over.aborted) await sleep(PAUSE_MS);
    }
  }

  /**
   * Events are recorded as they arrive, so reordered or duplicated ones fail the comparison with
   * the history.
   */
  #tell({ revision, events }: Told): void {
    if (this.last === undefined) this.began = revision;
    if (events.length > 0) this.told.push(lineOf({ revision, events }));
    else if (revision < (this.last ?? 0))
      this.told.push(`a mark of ${revision} behind ${this.last}`);
    this.last = Math.max(revision, this.last ?? 0);
  }
}

function lineOf({ revision, events }: Told): string {
  return `${revision} ${events.map(({ key }) => key).join()}`;
}

function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1));
}
