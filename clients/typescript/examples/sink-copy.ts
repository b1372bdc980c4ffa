/**
 * A receiver that keeps a copy of a sink's range, by the rules of docs/reference/sink-rules.md.
 *
 * Events may arrive twice or late, so the receiver has to recognize outdated ones. An event's id,
 * `<cluster>:<revision>:<n>`, says where and when it arose. A `reset` event means: drop the copy.
 * A snapshot of the present keys then follows as puts, possibly from another cluster.
 *
 * The receiver also detects a store that has gone back and reused revisions (`hasDiverged`). An
 * event may omit a large value, which `readValue` then fetches.
 */

export interface CloudEvent {
  readonly id: string;
  readonly time?: string | undefined;
  readonly data: Change;
}

interface Change {
  readonly type: string;
  readonly namespace: string;
  readonly key: string;
  readonly mod_revision: number;
  readonly value?: string;
  readonly encoding?: 'utf8' | 'base64';
  readonly omitted_bytes?: number;
}

/**
 * A region that returns after a failover has its old cluster id, but its revisions jump above a new
 * multiple of this number. `parseId` treats each such generation as a separate cluster.
 */
const GENERATION = 2 ** 44;
const NO_RESET_YET = -1;

export class SinkCopy {
  /** The last event of each `NAMESPACE/KEY`, also if it is a deletion. */
  readonly #lastEventByKey = new Map<string, CloudEvent>();
  readonly #resetIds = new Set<string>();
  #resetRevision = NO_RESET_YET;
  /** The clusters that have sent events since the last reset. A recovery can add one without a reset. */
  readonly #currentClusters = new Set<string>();
  /** The clusters that a reset has replaced. Their late changes are ignored. */
  readonly #formerClusters = new Set<string>();
  /** The change with the highest revision of each cluster since the last reset. */
  readonly #newestByCluster = new Map<string, Readonly<{ revision: number; timeMs: number }>>();
  #hasDiverged = false;

  /** The store has used a revision twice, so this copy is wrong. Replace it with a new one, and resync the sink. */
  get hasDiverged(): boolean {
    return this.#hasDiverged;
  }

  /** The last put of each key that exists. */
  get puts(): ReadonlyMap<string, CloudEvent> {
    return new Map([...this.#lastEventByKey].filter(([, { data }]) => data.type === 'put'));
  }

  apply(event: CloudEvent): void {
    const { id, data } = event;
    if (data.type === 'reset') return this.#reset(id);
    this.#detectDivergence(event);
    const { cluster, revision } = parseId(id);
    if (this.#formerClusters.has(cluster) || revision < this.#resetRevision) return;
    this.#currentClusters.add(cluster);
    const name = `${data.namespace}/${data.key}`;
    const known = this.#lastEventByKey.get(name)?.data.mod_revision ?? 0;
    if (data.mod_revision > known) this.#lastEventByKey.set(name, event);
  }

  /**
   * Revisions and times rise together. So a change with a later time than the newest one, but
   * without a higher revision, shows that the store has gone back and reused revisions.
   */
  #detectDivergence({ id, time }: CloudEvent): void {
    // Only the ids of a snapshot's events contain a dot.
    const isOfSnapshot = id.includes('.');
    if (time === undefined || isOfSnapshot) return;
    const { cluster, revision } = parseId(id);
    const timeMs = Date.parse(time);
    const newest = this.#newestByCluster.get(cluster);
    if (newest === undefined || revision > newest.revision)
      this.#newestByCluster.set(cluster, { revision, timeMs });
    else if (timeMs > newest.timeMs) this.#hasDiverged = true;
  }

  #reset(id: string): void {
    const { cluster, revision } = parseId(id);
    const isLate = this.#currentClusters.has(cluster) && revision <= this.#resetRevision;
    const isRepeated = this.#resetIds.has(id);
    this.#resetIds.add(id);
    if (isLate || isRepeated) return;
    // The cluster that sent the reset replaces all others.
    for (const each of this.#currentClusters) this.#formerClusters.add(each);
    this.#formerClusters.delete(cluster);
    this.#currentClusters.clear();
    this.#currentClusters.add(cluster);
    this.#resetRevision = revision;
    this.#lastEventByKey.clear();
    this.#newestByCluster.clear();
    this.#hasDiverged = false;
  }
}

/**
 * Returns the value of a put, reading it from `store` if the event omits it. Returns undefined if
 * the key is gone, and an event will say so.
 */
export async function readValue(
  { id, data }: CloudEvent,
  store: string,
): Promise<Buffer | undefined> {
  if (data.omitted_bytes === undefined) return Buffer.from(data.value ?? '', data.encoding);
  // URL parsers would resolve the keys `.` and `..` in a path.
  const place = ['.', '..'].includes(data.key)
    ? `?key=${data.key}&`
    : `${encodeURIComponent(data.key)}?`;
  const url = `${store}/api/v1/keys/${place}namespace=${data.namespace}`;
  let answer = await fetch(`${url}&revision=${parseId(id).revision}`);
  // 410 means that the revision has left the history, so read the current value.
  if (answer.status === 410) answer = await fetch(url);
  if (answer.status === 404) return undefined;
  if (!answer.ok) throw new Error(`${url} answers with ${answer.status}`);
  return Buffer.from(await answer.arrayBuffer());
}

function parseId(id: string): { readonly cluster: string; readonly revision: number } {
  const [cluster = '', revision] = id.split(':');
  const generation = Math.floor(Number(revision) / GENERATION);
  return { cluster: `${cluster}/${generation}`, revision: Number(revision) };
}
