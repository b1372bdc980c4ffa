/**
 * Ensures that a client with several endpoints talks to only one store at a time. Before the first
 * request, a survey asks all endpoints for their store id. Each request then carries that id, and a
 * gateway of another store refuses the request.
 *
 * Refusals can change what the client expects. If the survey found no id, the client learns it from
 * a refusal. If all endpoints refuse and agree on another store, the client switches to that store.
 *
 * A gateway reports the id of its store, then the ids of the regions that it mirrors or has
 * mirrored. Two reports that share an id are called related, and count as the same store. So the
 * client expects a list of ids. The clients for Go and Python follow the same rules
 * (`docs/reference/client-rules.md`).
 */
import { KvError } from '../model/errors.ts';
import { Deadline } from './deadline.ts';
import type { Endpoint, Endpoints } from './endpoints.ts';
import type { Wire } from './wire.ts';

export const STORE_ID_HEADER = 'kv-store-id';

/**
 * The timeout of a survey, which is how long a silent endpoint can delay the first call. Half of
 * the call's timeout is used if that is shorter.
 */
const SURVEY_MS_MAX = 1_000;
const IDS_MAX = 16;

type Ids = readonly string[];
type Reports = ReadonlyMap<Endpoint, Ids>;

interface SurveyOptions {
  readonly wire: Wire;
  readonly headers: Readonly<Record<string, string>>;
}

export class ExpectedStore {
  needsSurvey = true;
  /**
   * The value of the request header `KV-Store-Id`: the expected ids, or `none` until the client has
   * learned one. A gateway that knows its store id refuses `none`, and the refusal tells the client
   * that id.
   */
  headerValue = 'none';
  readonly #endpoints: Endpoints;
  readonly #options: SurveyOptions;
  #expectedIds: Ids = [];
  #runningSurvey: Promise<void> | undefined;
  /** The ids that gateways of other stores have reported since the last request was served. */
  readonly #refusals = new Map<Endpoint, Ids>();
  /** The last warning about each endpoint, so that it is not repeated. */
  readonly #warnings = new Map<Endpoint, string>();

  constructor(endpoints: Endpoints, options: SurveyOptions) {
    this.#endpoints = endpoints;
    this.#options = options;
  }

  /** Rejects with `WRONG_STORE` if the endpoints disagree. The next call then asks them again. */
  survey(callTimeoutMs: number): Promise<void> {
    this.#runningSurvey ??= this.#runSurvey(Math.min(callTimeoutMs / 2, SURVEY_MS_MAX)).finally(
      () => {
        this.#runningSurvey = undefined;
      },
    );
    return this.#runningSurvey;
  }

  /** Records that a gateway has accepted a request, so the expected store still exists. */
  recordSuccess(): void {
    if (this.#refusals.size > 0) this.#refusals.clear();
  }

  /**
   * Handles a WRONG_STORE response. `reported` is its field `store_ids`, a comma-separated list.
   * Returns the error to throw, or undefined if the request may be resent to the same endpoint
   * immediately.
   */
  handleRefusal(endpoint: Endpoint, reported: unknown): KvError | undefined {
    const ids = String(reported).split(',');
    // The gateway's report shares an id with the expected store, so it counts as the same store.
    // Add its ids, and resend.
    if (areRelated(ids, this.#expectedIds)) {
      this.#setExpectedIds([...ids, ...this.#expectedIds]);
      return undefined;
    }
    this.#refusals.set(endpoint, ids);
    // No survey has found a store id so far. Repeat the survey, which can now use the ids of this
    // refusal.
    if (this.#expectedIds.length === 0) {
      this.needsSurvey = true;
      return undefined;
    }
    const [expectedId] = this.#expectedIds;
    // If all endpoints refuse, and agree on another store, the store was replaced. Switch to the
    // new one.
    const haveAllRefused = this.#refusals.size === this.#endpoints.all.length;
    const newStoreIds = haveAllRefused ? mergeRelatedIds(this.#refusals) : undefined;
    if (newStoreIds !== undefined) {
      this.#warn(endpoint, `all endpoints now serve the store ${ids[0]} in place of ${expectedId}`);
      this.#setExpectedIds(newStoreIds);
      return undefined;
    }
    const message = `${endpoint.url} serves the store ${ids[0]}, which is unrelated to ${expectedId}, and is not used. Correct the endpoints, or restart this program if the store was replaced`;
    this.#warn(endpoint, message);
    // Prefer the other endpoints from now on. The error is retryable because one of them may serve
    // the expected store.
    this.#endpoints.deprioritize(endpoint);
    return new KvError('WRONG_STORE', message, { retryable: true });
  }

  async #runSurvey(limitMs: number): Promise<void> {
    const { all } = this.#endpoints;
    const answers = await Promise.all(
      all.map((endpoint) => this.#fetchStoreIds(endpoint, limitMs)),
    );
    const reports = new Map<Endpoint, Ids>();
    for (const [i, endpoint] of all.entries()) {
      // Fall back to the ids from refusals, because a proxy may not forward `/livez`.
      const ids = answers[i] ?? this.#refusals.get(endpoint);
      if (ids !== undefined) reports.set(endpoint, ids);
    }
    this.#refusals.clear();
    const ids = mergeRelatedIds(reports);
    if (ids === undefined) throw unrelatedStoresError(reports);
    if (ids.length > 0) this.#setExpectedIds(ids);
    this.needsSurvey = false;
  }

  async #fetchStoreIds(endpoint: Endpoint, limitMs: number): Promise<Ids | undefined> {
    const { wire, headers } = this.#options;
    const deadline = new Deadline(limitMs);
    try {
      const request = { method: 'GET', baseUrl: endpoint.url, path: '/livez' };
      const answer = await wire({ ...request, headers: { ...headers } }, deadline);
      return answer.headers.get(STORE_ID_HEADER)?.split(',');
    } catch {
      this.#endpoints.recordFailure(endpoint);
      return undefined;
    } finally {
      deadline.stop();
    }
  }

  #setExpectedIds(ids: Ids): void {
    this.#expectedIds = [...new Set(ids)].slice(0, IDS_MAX);
    this.headerValue = this.#expectedIds.join(',');
    this.#refusals.clear();
  }

  #warn(endpoint: Endpoint, message: string): void {
    if (this.#warnings.get(endpoint) === message) return;
    this.#warnings.set(endpoint, message);
    // oxlint-disable-next-line no-console -- the call goes on, and the client has no logger
    console.warn(`kvstore: ${message}`);
  }
}

function areRelated(ownIds: Ids, others: Ids): boolean {
  return ownIds.some((id) => others.includes(id));
}

/**
 * Returns all ids of the reports, or undefined if some reports are not related, directly or through
 * others.
 */
function mergeRelatedIds(reports: Reports): Ids | undefined {
  const [first = [], ...rest] = reports.values();
  const ids = [...first];
  while (rest.length > 0) {
    const relatedIndex = rest.findIndex((each) => areRelated(each, ids));
    if (relatedIndex === -1) return undefined;
    ids.push(...rest.splice(relatedIndex, 1).flat());
  }
  return ids;
}

function unrelatedStoresError(reports: Reports): KvError {
  const stores = [...reports].map(([{ url }, [id]]) => `${url} serves ${id}`).join(', ');
  return new KvError(
    'WRONG_STORE',
    `the endpoints belong to unrelated stores: ${stores}. Name only the gateways of one store. \`kvstore status\` with one endpoint shows what each holds`,
  );
}
