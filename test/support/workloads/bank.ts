/**
 * A bank: clients move money between accounts by transactions over REST, others read all accounts
 * at once, and what each of them saw is recorded in one history. No account is ever opened or
 * closed, so every read has the same sum.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { SeededRandom } from '@kvstore/std';
import {
  type AnyOperation,
  eventually,
  type RangeOperation,
  type Seen,
  type TransactionOperation,
  type TransactionStep,
} from '@kvstore/testing';
import { CLIENT_TIMEOUT_MS, unanswered, undecided } from '../../chaos/workload/store-client.ts';

const ACCOUNTS = Array.from({ length: 8 }, (_, i) => `account/${i}`);
const BALANCE = 100;
/** Accounts per page, so that a listing has three pages. */
const PAGE = 3;
const RETRY_MS = 20;
/** A session that a gateway left behind may hold transactions back for a minute. */
const OPEN_MS_MAX = 120_000;
const RANGE = { from: 'account/', to: 'account0' };

export const TOTAL = BALANCE * ACCOUNTS.length;

type Times = Pick<AnyOperation, 'client' | 'protocol' | 'gateway' | 'call' | 'return'>;
type Transaction = Pick<TransactionOperation, 'compares' | 'success' | 'failure'>;

interface Entry {
  readonly key: string;
  readonly value: string;
  readonly version: number;
  readonly create_revision: number;
  readonly mod_revision: number;
}

interface TransactionReply {
  readonly succeeded: boolean;
  readonly revision: number;
  readonly results: readonly {
    readonly type: 'put' | 'get' | 'add';
    readonly version: number;
    readonly number: number;
    readonly entry?: Entry;
  }[];
}

interface Page {
  readonly entries: readonly Entry[];
  readonly revision: number;
  readonly next_cursor?: string;
}

export class Bank {
  readonly history: AnyOperation[] = [];
  /** The total of all accounts in each read. */
  readonly sums: number[] = [];
  readonly #gateways: readonly string[];
  readonly #random: SeededRandom;
  #clients: readonly Promise<void>[] = [];
  #transfers = 0;
  #waiting: { readonly transfers: number; readonly resolve: () => void } | undefined;
  #isClosed = false;

  /** Resolves when the accounts exist and the clients are running. */
  static async open(gateways: readonly string[], seed: number): Promise<Bank> {
    const bank = new Bank(gateways, seed);
    const success = ACCOUNTS.map((key) => ({ kind: 'put' as const, key, value: String(BALANCE) }));
    // Retries, because a cluster accepts transactions only after all its processes have reported
    // that they support them.
    await eventually(
      'the accounts are open',
      async () => {
        const { result } = await bank.#transact(0, { compares: [], success, failure: [] });
        return result.kind === 'carried-out';
      },
      OPEN_MS_MAX,
    );
    const tasks = [
      (client: number) => bank.#transferByCompare(client),
      (client: number) => bank.#transferByCompare(client),
      (client: number) => bank.#transferBySum(client),
      (client: number) => bank.#transferBySum(client),
      (client: number) => bank.#list(client),
      (client: number) => bank.#readAtOnce(client),
    ];
    bank.#clients = tasks.map((act, client) => bank.#work(client, act));
    // A failure is ignored here, because the next call that waits reports it.
    for (const each of bank.#clients) each.catch(() => undefined);
    return bank;
  }

  private constructor(gateways: readonly string[], seed: number) {
    this.#gateways = gateways;
    this.#random = new SeededRandom(seed);
  }

  /** Resolves when `count` more transfers are acknowledged; rejects when a client has failed. */
  async transferred(count: number): Promise<void> {
    const done = new Promise<void>((resolve) => {
      this.#waiting = { transfers: this.#transfers + count, resolve };
    });
    await Promise.race([done, Promise.all(this.#clients)]);
  }

  /** Resolves when every client has its last answer. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#clients);
  }

  /** `act` returns whether its request was answered. */
  async #work(client: number, act: (client: number) => Promise<boolean>): Promise<void> {
    while (!this.#isClosed) {
      if (!(await act(client))) await pause(RETRY_MS);
    }
  }

  /** Writes both balances if they have not changed since the client read them. */
  async #transferByCompare(client: number): Promise<boolean> {
    const [from, to] = this.#twoAccounts();
    const steps = [from, to].map((key) => ({ kind: 'get' as const, key }));
    const read = await this.#transact(client, { compares: [], success: steps, failure: [] });
    if (read.result.kind !== 'carried-out') return false;
    const [has = 0, had = 0] = read.result.results.map((each) => {
      return each.kind === 'got' ? Number(each.value) : Number.NaN;
    });
    const amount = 1 + this.#random.below(BALANCE);
    const compare = { target: 'value', relation: 'equal' } as const;
    const { result } = await this.#transact(client, {
      compares: [
        { ...compare, key: from, operand: String(has) },
        { ...compare, key: to, operand: String(had) },
      ],
      success: [
        { kind: 'put', key: from, value: String(has - amount) },
        { kind: 'put', key: to, value: String(had + amount) },
      ],
      failure: steps,
    });
    if (result.kind === 'carried-out' && result.succeeded) this.#count();
    return result.kind === 'carried-out';
  }

  async #transferBySum(client: number): Promise<boolean> {
    const [from, to] = this.#twoAccounts();
    const by = 1 + this.#random.below(BALANCE);
    const success: TransactionStep[] = [
      { kind: 'add', key: from, by: -by },
      { kind: 'add', key: to, by },
    ];
    const { result } = await this.#transact(client, { compares: [], success, failure: [] });
    if (result.kind === 'carried-out') this.#count();
    return result.kind === 'carried-out';
  }

  async #readAtOnce(client: number): Promise<boolean> {
    const success = ACCOUNTS.map((key) => ({ kind: 'get' as const, key }));
    const { result } = await this.#transact(client, { compares: [], success, failure: [] });
    if (result.kind !== 'carried-out') return false;
    this.#sumUp(result.results.map((each) => (each.kind === 'got' ? each : { modRevision: 0 })));
    return true;
  }

  /** All pages together count as one read. */
  async #list(client: number): Promise<boolean> {
    const call = performance.now();
    const entries: Entry[] = [];
    let page: Page | undefined;
    do {
      const cursor =
        page === undefined ? '' : `&cursor=${encodeURIComponent(page.next_cursor as string)}`;
      const query = `prefix=${encodeURIComponent(RANGE.from)}&limit=${PAGE}${cursor}`;
      const next = await this.#ask<Page>(client, `keys?${query}`);
      if ('code' in next) return false;
      if (page !== undefined && next.revision !== page.revision) {
        throw new Error(
          `a page of revision ${page.revision} is followed by one of ${next.revision}`,
        );
      }
      page = next;
      entries.push(...page.entries);
    } while (page.next_cursor !== undefined);
    const { revision } = page;
    const result = { kind: 'listed' as const, revision, entries: entries.map(seenOf) };
    const operation: RangeOperation = {
      ...this.#times(client, call),
      ...RANGE,
      kind: 'range',
      result,
    };
    this.history.push(operation);
    this.#sumUp(result.entries);
    return true;
  }

  #sumUp(accounts: readonly Seen[]): void {
    this.sums.push(accounts.reduce((sum, { value }) => sum + Number(value), 0));
  }

  #count(): void {
    this.#transfers += 1;
    if (this.#waiting !== undefined && this.#transfers >= this.#waiting.transfers) {
      this.#waiting.resolve();
    }
  }

  async #transact(client: number, transaction: Transaction): Promise<TransactionOperation> {
    const call = performance.now();
    const reply = await this.#ask<TransactionReply>(client, 'transaction', bodyOf(transaction));
    const result = 'code' in reply ? reply : carriedOut(reply);
    const operation = {
      ...this.#times(client, call),
      ...transaction,
      kind: 'transaction',
      result,
    } as const;
    // An operation that certainly had no effect is left out of the history.
    if (result.kind !== 'not-applied') this.history.push(operation);
    return operation;
  }

  #times(client: number, call: number): Times {
    const gateway = this.#gatewayOf(client);
    return { client, protocol: 'rest', gateway, call, return: performance.now() };
  }

  #gatewayOf(client: number): string {
    return this.#gateways[client % this.#gateways.length] as string;
  }

  async #ask<Reply extends object>(
    client: number,
    path: string,
    body?: object,
  ): Promise<Reply | ReturnType<typeof undecided>> {
    const signal = AbortSignal.timeout(CLIENT_TIMEOUT_MS);
    const headers = { 'content-type': 'application/json' };
    const post = body && { method: 'POST', headers, body: JSON.stringify(body) };
    try {
      const response = await fetch(`${this.#gatewayOf(client)}/api/v1/${path}`, {
        signal,
        ...post,
      });
      const answer = (await response.json()) as Reply & { readonly code: string };
      return response.ok ? answer : undecided(answer.code);
    } catch (error) {
      const { cause = error, name } = error as Error;
      if (name !== 'TypeError' && name !== 'TimeoutError') throw error;
      return unanswered(cause);
    }
  }

  #twoAccounts(): readonly [string, string] {
    const from = this.#random.below(ACCOUNTS.length);
    const to = (from + 1 + this.#random.below(ACCOUNTS.length - 1)) % ACCOUNTS.length;
    return [ACCOUNTS[from] as string, ACCOUNTS[to] as string];
  }
}

/** Uses the compare form of the request if there are compares, and the plain list of operations otherwise. */
function bodyOf({ compares, success, failure }: Transaction): object {
  if (compares.length === 0) return { operations: success.map(operationOf) };
  const compare = compares.map(({ key, operand }) => {
    return { key, target: 'value', op: '=', value: operand };
  });
  return { compare, success: success.map(operationOf), failure: failure.map(operationOf) };
}

function operationOf({ kind, ...step }: TransactionStep): object {
  return { type: kind.toUpperCase(), ...step };
}

function carriedOut({ succeeded, revision, results }: TransactionReply) {
  const told = results.map(({ type, version, number, entry }) => {
    if (type === 'put') return { kind: 'put' as const, version };
    if (type === 'add') return { kind: 'added' as const, value: number, version };
    return { kind: 'got' as const, ...(entry ? seenOf(entry) : { modRevision: 0 }) };
  });
  return { kind: 'carried-out' as const, succeeded, revision, results: told };
}

function seenOf({
  key,
  value,
  version,
  create_revision: createRevision,
  mod_revision: modRevision,
}: Entry) {
  return { key, value, version, createRevision, modRevision };
}
