/**
 * The access rules of the store, as this gateway knows them. It need not follow the store: whatever
 * answer or refusal shows that there are newer ones waits until they are here (`AccessView`). So a
 * gateway that knows nothing yet lets nothing through that the rules forbid.
 */
import {
  type AccessView,
  type GetRequest,
  type KvClient,
  LINEARIZABLE,
} from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { DEFAULT_NAMESPACE } from '../kv/kv-input.ts';
import { type AccessDocument, encodeDocument } from './access-document.ts';
import { NO_RULES, Rules } from './rules.ts';

const EVENTUAL = { consistency: { kind: 'eventual' }, minRevision: undefined } as const;
const GLANCE_MS = 1_000;
const READ_MS = 2_000;
const PAUSE_MS = 100;
/** Any key does: its answer tells which rules there are. */
const PROBE: GetRequest = {
  namespace: DEFAULT_NAMESPACE,
  key: Buffer.from('rules'),
  ...LINEARIZABLE,
  atRevision: undefined,
};

type RulesClient = Pick<KvClient, 'get' | 'query' | 'write'>;

export class Access implements AccessView {
  readonly #log: EventLog;
  readonly #listeners = new Set<() => void>();
  #rules = NO_RULES;
  readonly #initial: AccessDocument | undefined;
  #client: RulesClient | undefined;
  #wanted = 0;
  #reading: Promise<void> | undefined;
  #stopped = false;

  /** `initial` is in force until the store has rules, which it gets from here. */
  constructor(log: EventLog, initial?: AccessDocument) {
    this.#log = log;
    this.#initial = initial;
    if (initial !== undefined) this.#rules = new Rules(0, encodeDocument(initial));
  }

  get rules(): Rules {
    return this.#rules;
  }

  get revision(): number {
    return this.#rules.revision;
  }

  /** Reads the rules through this client, whose `AccessView` it is. */
  readBy(client: RulesClient): void {
    this.#client = client;
    if (this.#initial !== undefined) void this.#store(client, encodeDocument(this.#initial));
  }

  /** `listener` is called whenever other rules are in force, until the returned function is. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  stop(): void {
    this.#stopped = true;
  }

  reach(revision: number): Promise<void> {
    this.#wanted = Math.max(this.#wanted, revision);
    if (this.revision >= revision) return Promise.resolve();
    this.#reading ??= this.#readOn().finally(() => (this.#reading = undefined));
    return this.#reading;
  }

  /** Makes sure that the present rules are known here. For requests that read no key. */
  async confirm(timeoutMs: number): Promise<Failure | undefined> {
    const answer = await this.#client?.get(PROBE, timeoutMs);
    return answer?.kind === 'failure' ? answer : undefined;
  }

  /**
   * The same by one storage, which may be a moment behind. For reports: they have to come without a
   * majority, and must not wake a consensus that rests.
   */
  async glance(): Promise<void> {
    await this.#client?.get({ ...PROBE, ...EVENTUAL }, GLANCE_MS);
  }

  /** Resolves when the store has told whether it has rules. It may take until it is ready. */
  async known(): Promise<void> {
    while (!this.#stopped && (await this.confirm(READ_MS)) !== undefined) await pause();
  }

  /** Gives the store its first rules. If it has some, the configuration is not used any more. */
  async #store(client: RulesClient, document: Uint8Array): Promise<void> {
    const command = {
      kind: 'set-access',
      namespace: DEFAULT_NAMESPACE,
      principal: 'configuration',
      idempotencyKey: undefined,
      replaces: 0,
      document,
    } as const;
    while (this.revision === 0 && !this.#stopped) {
      const done = await client.write(command, READ_MS, 0);
      if (done.kind === 'decided' && done.outcome.kind === 'access-set') {
        await this.reach(done.outcome.access);
        this.#log.event(
          'info',
          'the store begins with the roles and users of the configuration',
          {},
        );
      } else if (done.kind === 'decided' && done.outcome.kind === 'rejected') {
        await this.reach(done.outcome.actualVersion);
      }
      if (this.revision === 0) await pause();
    }
  }

  /** Without a majority, the storage that has told of newer rules can still show them. */
  async #readOn(): Promise<void> {
    while (this.revision < this.#wanted && !this.#stopped) {
      for (const consistency of [EVENTUAL, LINEARIZABLE]) {
        if (this.revision >= this.#wanted) break;
        const answer = await this.#client?.query({ kind: 'access' }, consistency, READ_MS);
        if (answer?.kind === 'answered') this.#take(answer.result);
      }
      if (this.revision < this.#wanted) await pause();
    }
  }

  #take({
    revision,
    document,
  }: {
    readonly revision: number;
    readonly document: Uint8Array;
  }): void {
    if (revision <= this.revision) return;
    this.#rules = new Rules(revision, document);
    if (this.#rules.isUnreadable) {
      const remedy = 'upgrade this gateway; until then only auth_token_file lets requests in';
      this.#log.event('error', 'the access rules are of a newer version', { remedy });
    }
    for (const listener of this.#listeners) listener();
  }
}

function pause(): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, PAUSE_MS).unref());
}
