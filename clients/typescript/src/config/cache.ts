/**
 * The last valid state of a configuration, in a file. It holds the entries and not the schema's
 * output, so a newer program validates them with its own schema.
 *
 * Invariant: a state is used only for the prefixes, the namespace and the store that it came from.
 * A store that is down cannot name its id, so the file must also share an endpoint with the client.
 */
import type { CallContext } from '../calls/call-context.ts';
import { messageOf } from '../coordination/error-message.ts';
import { Credentials } from '../http/credentials.ts';
import { STORE_ID_HEADER } from '../http/expected-store.ts';
import { Entry, type JsonEntry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import { fromJson } from '../model/json.ts';
import type { CallOptions } from '../model/options.ts';
import { isSame } from '../model/plain-data.ts';
import { PrivateFile } from './private-file.ts';
import { type ConfigState, haveSameEntries } from './state.ts';

interface Content {
  readonly endpoints: readonly string[];
  /** Empty if no gateway has named one. */
  readonly storeIds: readonly string[];
  readonly namespace: string;
  readonly revision: number;
  readonly layers: readonly { readonly prefix: string; readonly entries: readonly JsonEntry[] }[];
}

const FORMAT = 'kvstore-config-1';
const LIVE = { method: 'GET', path: '/livez', isWrite: false, needsIdempotencyKey: false };

export class ConfigCache {
  readonly #file: PrivateFile;
  readonly #context: CallContext;
  readonly #prefixes: readonly string[];
  readonly #endpoints: readonly string[];
  /** The ids in the file. */
  #storeIds: readonly string[] = [];
  #saved: ConfigState | undefined;
  #latest: ConfigState | undefined;
  #writing: Promise<void> | undefined;

  constructor(path: string, context: CallContext, prefixes: readonly string[]) {
    this.#file = new PrivateFile(path, FORMAT);
    this.#context = context;
    this.#prefixes = prefixes;
    this.#endpoints = context.pipeline.transport.endpoints.all.map(({ url }) => url);
  }

  get path(): string {
    return this.#file.path;
  }

  /** Returns undefined if there is no file. Throws if it is damaged, or is that of another configuration. */
  async read(): Promise<ConfigState | undefined> {
    const text = await this.#file.read().catch((cause: unknown) => {
      throw this.unusable(messageOf(cause), cause);
    });
    if (text === undefined) return undefined;
    const { endpoints, storeIds, namespace, revision, layers } = fromJson(text) as Content;
    const prefixes = layers.map(({ prefix }) => prefix);
    if (!isSame(prefixes, this.#prefixes))
      throw this.#ofAnother(`the prefixes ${JSON.stringify(prefixes)}`);
    if (namespace !== this.#context.namespace)
      throw this.#ofAnother(`the namespace ${JSON.stringify(namespace)}`);
    if (!overlap(endpoints, this.#endpoints))
      throw this.#ofAnother(`the store at ${endpoints.join(', ')}`);
    this.#storeIds = storeIds;
    return {
      revision,
      layers: layers.map(({ prefix, entries }) => ({
        prefix,
        entries: entries.map((json) => new Entry(json)),
      })),
    };
  }

  /** After `read`: returns an error if a gateway answers, and serves another store than that of the file. */
  async checkStore(options: CallOptions): Promise<KvError | undefined> {
    const expected = this.#storeIds;
    const found = await this.#askStoreIds(options);
    if (found === undefined || expected.length === 0 || overlap(expected, found)) return undefined;
    return this.#ofAnother(`the store ${expected[0]}, and the gateway serves ${found[0]}`);
  }

  /**
   * Resolves when the file has this state or a later one. Only the latest state waits for a write in
   * progress. After an error, the next call tries again.
   */
  save(state: ConfigState, onError: (error: KvError) => void): Promise<void> {
    this.#latest = state;
    this.#writing ??= Promise.resolve().then(() => this.#writeLatest(onError));
    return this.#writing;
  }

  unusable(reason: string, cause?: unknown): KvError {
    return this.#error(`is not used: ${reason}`, cause);
  }

  async #writeLatest(onError: (error: KvError) => void): Promise<void> {
    for (let state = this.#latest; state !== undefined; state = this.#latest) {
      this.#latest = undefined;
      if (this.#saved !== undefined && haveSameEntries(this.#saved, state)) continue;
      await this.#write(state).catch((cause: unknown) =>
        onError(this.#error(`cannot be written: ${messageOf(cause)}`, cause)),
      );
    }
    this.#writing = undefined;
  }

  async #write(state: ConfigState): Promise<void> {
    this.#storeIds = (await this.#askStoreIds({ retry: false, timeout: '5s' })) ?? this.#storeIds;
    const content: Content = {
      endpoints: this.#endpoints,
      storeIds: this.#storeIds,
      namespace: this.#context.namespace,
      revision: state.revision,
      layers: state.layers.map(({ prefix, entries }) => ({
        prefix,
        entries: entries.map((entry) => entry.toJSON()),
      })),
    };
    await this.#file.write(`${JSON.stringify(content)}\n`);
    this.#saved = state;
  }

  /** Returns undefined if no gateway names its store. A proxy may not forward the request. */
  async #askStoreIds(options: CallOptions): Promise<readonly string[] | undefined> {
    const { transport } = this.#context.pipeline;
    const ask = () =>
      transport.run(LIVE, Credentials.of(undefined), options, ({ headers }) =>
        headers.get(STORE_ID_HEADER)?.split(','),
      );
    return transport.tracing.withoutSpans(ask).catch(() => undefined);
  }

  #ofAnother(source: string): KvError {
    return this.unusable(`it was written for ${source}. Give each configuration its own file`);
  }

  #error(fault: string, cause: unknown): KvError {
    const message = `the cache file ${this.path} ${fault}`;
    return new KvError('INVALID_ARGUMENT', message, { cause, problem: { reason: 'cache-file' } });
  }
}

function overlap(one: readonly string[], other: readonly string[]): boolean {
  return one.some((each) => other.includes(each));
}
