/** A receiver that keeps a copy of a sink's range, by the rules of docs/build/sinks.md. */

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

/** A region that returns after a failover has its old id, and revisions above a new multiple of this. */
const GENERATION = 2 ** 44;

export class SinkCopy {
  /** The last event of each `NAMESPACE/KEY`, also if it is a deletion. */
  readonly #last = new Map<string, CloudEvent>();
  readonly #resetIds = new Set<string>();
  #resetRevision = -1;
  /** The clusters that have sent events since the last reset. A recovery can add one without a reset. */
  readonly #clusters = new Set<string>();
  readonly #formerClusters = new Set<string>();
  /** The change with the highest revision of each cluster since the last reset. */
  readonly #newest = new Map<string, { readonly revision: number; readonly timeMs: number }>();
  #hasDiverged = false;

  /** The store has used a revision twice, so this copy is wrong. Replace it with a new one, and resync the sink. */
  get hasDiverged(): boolean {
    return this.#hasDiverged;
  }

  /** The last put of each key that exists. */
  get puts(): ReadonlyMap<string, CloudEvent> {
    return new Map([...this.#last].filter(([, { data }]) => data.type === 'put'));
  }

  apply(event: CloudEvent): void {
    const { id, data } = event;
    if (data.type === 'reset') return this.#reset(id);
    this.#checkTime(event);
    const { cluster, revision } = parseId(id);
    if (this.#formerClusters.has(cluster) || revision < this.#resetRevision) return;
    this.#clusters.add(cluster);
    const name = `${data.namespace}/${data.key}`;
    const known = this.#last.get(name)?.data.mod_revision ?? 0;
    if (data.mod_revision > known) this.#last.set(name, event);
  }

  #checkTime({ id, time }: CloudEvent): void {
    const isOfSnapshot = id.includes('.');
    if (time === undefined || isOfSnapshot) return;
    const { cluster, revision } = parseId(id);
    const timeMs = Date.parse(time);
    const newest = this.#newest.get(cluster);
    if (newest === undefined || revision > newest.revision)
      this.#newest.set(cluster, { revision, timeMs });
    else if (timeMs > newest.timeMs) this.#hasDiverged = true;
  }

  #reset(id: string): void {
    const { cluster, revision } = parseId(id);
    const isLate = this.#clusters.has(cluster) && revision <= this.#resetRevision;
    const isRepeated = this.#resetIds.has(id);
    this.#resetIds.add(id);
    if (isLate || isRepeated) return;
    for (const each of this.#clusters) this.#formerClusters.add(each);
    this.#formerClusters.delete(cluster);
    this.#clusters.clear();
    this.#clusters.add(cluster);
    this.#resetRevision = revision;
    this.#last.clear();
    this.#newest.clear();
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
