/**
 * Simulated clients that access several keys at once: transfers by transactions in both forms,
 * reads of all keys by a listing of several pages and by a transaction, and deletes of ranges. No
 * other client writes their keys.
 */
import type { WriteResult } from '@kvstore/cluster-client';
import { decodeRecord, type Operation, type WriteRequest } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import {
  type AnyOperation,
  type Listed,
  range,
  type TransactionOperation,
  type TransactionStep,
} from '@kvstore/testing';
import type { ClientAccess } from './client-access.ts';
import { failedWrite, NAMESPACE } from './client-requests.ts';
import { Dice } from '../dice.ts';

const KEYS = ['m0', 'm1', 'm2', 'm3', 'm4'] as const;
const PAGE = 2;
const CONTENT = { contentType: 'text/plain', tags: [], ttlMs: undefined } as const;
const WRITE = { namespace: NAMESPACE, principal: 'sim', idempotencyKey: undefined } as const;
const LINEARIZABLE = { consistency: { kind: 'linearizable' }, minRevision: undefined } as const;

type Transaction = Pick<TransactionOperation, 'compares' | 'success' | 'failure'>;

export class SeveralKeysClients {
  readonly history: AnyOperation[] = [];
  readonly #access: ClientAccess;
  readonly #timeoutMs: number;
  readonly #dice: Dice;
  /** Values as they were listed last. */
  #seen = new Map<string, string>();

  constructor(access: ClientAccess, seed: number, timeoutMs: number) {
    this.#access = access;
    this.#timeoutMs = timeoutMs;
    this.#dice = new Dice(seed, 'several-keys');
  }

  request(client: number): Promise<void> {
    const share = this.#dice.fraction();
    if (share < 0.3) return this.#list(client);
    if (share < 0.4) {
      const success = KEYS.map((key) => ({ kind: 'get' as const, key }));
      return this.#transact(client, { compares: [], success, failure: [] });
    }
    if (share < 0.45) return this.#deleteRange(client);
    return this.#transfer(client);
  }

  /** Transfers by additions, or by puts that compare what the last listing showed. */
  #transfer(client: number): Promise<void> {
    const from = this.#dice.below(KEYS.length);
    const pair = [KEYS[from], KEYS[(from + this.#dice.between(1, 4)) % KEYS.length]] as string[];
    const by = this.#dice.between(1, 9);
    const amounts = pair.map((key, place) => ({ key, by: place === 0 ? -by : by }));
    if (this.#dice.chance(0.5)) {
      const success = amounts.map((each) => ({ kind: 'add' as const, ...each }));
      return this.#transact(client, { compares: [], success, failure: [] });
    }
    const compares = pair.map((key) => {
      const operand = this.#seen.get(key);
      return operand === undefined
        ? ({ key, relation: 'equal', target: 'exists', operand: 0 } as const)
        : ({ key, relation: 'equal', target: 'value', operand } as const);
    });
    const success = amounts.map(({ key, by: amount }) => {
      const value = String(Number(this.#seen.get(key) ?? 0) + amount);
      return { kind: 'put' as const, key, value };
    });
    const failure = pair.map((key) => ({ kind: 'get' as const, key }));
    return this.#transact(client, { compares, success, failure });
  }

  async #transact(client: number, { compares, success, failure }: Transaction): Promise<void> {
    const call = this.#access.nowMs;
    const answered = await this.#write(client, {
      ...WRITE,
      kind: 'transaction',
      compares: compares.map((compare) => {
        const key = encodeUtf8(compare.key);
        const { relation, target, operand } = compare;
        if (target !== 'value' && target !== 'decimal') return { key, relation, target, operand };
        return { key, relation, target, operand: encodeUtf8(String(operand)) };
      }),
      success: success.map(operationOf),
      failure: failure.map(operationOf),
    });
    const result = transactionResult(answered);
    const shared = this.#shared(client, call);
    this.history.push({ ...shared, kind: 'transaction', compares, success, failure, result });
  }

  async #deleteRange(client: number): Promise<void> {
    const call = this.#access.nowMs;
    const first = this.#dice.below(KEYS.length);
    const [from, to] = [`m${first}`, `m${first + this.#dice.between(1, 2)}`];
    const bounds = { from: encodeUtf8(from), to: encodeUtf8(to), notAfter: undefined };
    const answered = await this.#write(client, { ...WRITE, kind: 'delete-range', ...bounds });
    const result = rangeDeleteResult(answered);
    this.history.push({ ...this.#shared(client, call), kind: 'delete-range', from, to, result });
  }

  /** All pages together count as one read. An incomplete listing is not recorded. */
  async #list(client: number): Promise<void> {
    const call = this.#access.nowMs;
    const gateway = await this.#access.gateway(client);
    const first = { namespace: NAMESPACE, prefix: encodeUtf8('m'), limit: PAGE };
    let query = range(first);
    const entries: Listed['entries'][number][] = [];
    for (;;) {
      const answered = await this.#access.ask(gateway, (kv) =>
        kv.query(query, LINEARIZABLE, this.#timeoutMs),
      );
      if (answered?.kind !== 'answered') return;
      const { at, resumeAt, entries: page } = answered.result;
      for (const { key, record } of page) {
        if (record === undefined) throw new Error('an entry was listed without its record');
        const { version, modRevision, createRevision } = record;
        const value = decodeUtf8(record.value);
        entries.push({ key: decodeUtf8(key), value, version, modRevision, createRevision });
      }
      query = range({ ...first, at, resumeAt });
      if (resumeAt !== undefined) continue;
      const result: Listed = { kind: 'listed', revision: at.revision, entries };
      this.#seen = new Map(entries.map(({ key, value = '' }) => [key, value]));
      const shared = this.#shared(client, call);
      this.history.push({ ...shared, kind: 'range', from: 'm', to: 'n', result });
      return;
    }
  }

  async #write(client: number, request: WriteRequest): Promise<WriteResult | undefined> {
    const gateway = await this.#access.gateway(client);
    return this.#access.ask(gateway, (kv) => kv.write(request, this.#timeoutMs));
  }

  #shared(client: number, call: number) {
    return { client, protocol: 'grpc', call, return: this.#access.nowMs } as const;
  }
}

function operationOf(step: TransactionStep): Operation {
  const key = encodeUtf8(step.key);
  if (step.kind !== 'put') return { ...step, key };
  return { kind: 'put', key, value: encodeUtf8(step.value), ...CONTENT };
}

function transactionResult(answered: WriteResult | undefined): TransactionOperation['result'] {
  if (answered?.kind !== 'decided') return failedWrite(answered);
  const { outcome } = answered;
  if (outcome.kind !== 'transaction') throw new Error(`a transaction ended as ${outcome.kind}`);
  const { revision, succeeded, failed, results: told } = outcome;
  const results = told.map((each) => {
    const record = each.kind === 'got' && each.record && decodeRecord(each.record);
    if (each.kind !== 'got' || !record || record.kind !== 'value') return each;
    const { version, modRevision, createRevision, value } = record;
    return { kind: 'got' as const, value: decodeUtf8(value), version, modRevision, createRevision };
  });
  return { kind: 'carried-out', revision, succeeded, failed, results };
}

function rangeDeleteResult(answered: WriteResult | undefined) {
  if (answered?.kind !== 'decided') return failedWrite(answered);
  const { outcome } = answered;
  if (outcome.kind !== 'range-deleted') throw new Error(`a range delete ended as ${outcome.kind}`);
  return { kind: 'range-deleted' as const, revision: outcome.revision, deleted: outcome.deleted };
}
