/**
 * The keys of a prefix as one JSON object, at the start of a watch and after each revision.
 *
 * Invariant: each object shows the store at one revision. Its names are the keys without the prefix,
 * sorted, so equal keys give equal text. It is flat, because `a` and `a/b` can both be keys.
 */
import type { Entry, Watch } from '@kvstore/client';
import { plainValueOf } from '../programs/program-values.ts';
import { latestPerKey } from './latest-per-key.ts';

export interface PrefixState {
  readonly revision: number;
  /** One line. */
  readonly json: string;
}

/** The JSON of each value, by name. */
type Members = Map<string, string>;

/**
 * `watch` must have the option `current`. With `skipsToLatest`, the revisions that arrive while the
 * consumer is busy give one state.
 */
export async function* prefixStates(
  watch: Watch,
  prefix: string,
  skipsToLatest: boolean,
): AsyncGenerator<PrefixState> {
  const members: Members = new Map();
  let revision: number | undefined;
  async function* applyBatches(): AsyncGenerator<number> {
    for await (const batch of watch.batches()) {
      const changes: (readonly [string, string | undefined])[] = [];
      for (const event of batch.events) {
        const json = event.type === 'put' ? await jsonOf(event.entry) : undefined;
        changes.push([event.key.slice(prefix.length), json]);
      }
      // No `await` from here on, because the consumer may read `members` at any of them.
      if (batch.reset) members.clear();
      for (const [name, json] of changes) {
        if (json === undefined) members.delete(name);
        else members.set(name, json);
      }
      revision = batch.revision;
      yield revision;
    }
  }
  const applied = skipsToLatest ? latestPerKey(applyBatches(), () => '', watch) : applyBatches();
  for await (const appliedRevision of applied) {
    // If `members` is already ahead, a later turn delivers it.
    if (appliedRevision === revision) yield { revision, json: objectOf(members) };
  }
}

function objectOf(members: Members): string {
  const names = [...members.keys()].toSorted();
  return `{${names.map((name) => `${JSON.stringify(name)}:${members.get(name)}`).join(',')}}`;
}

async function jsonOf(entry: Entry): Promise<string> {
  const value = await plainValueOf(entry);
  if (value.kind === 'binary')
    return JSON.stringify({
      encoding: 'base64',
      value: Buffer.from(value.bytes).toString('base64'),
    });
  // The source keeps the digits of its numbers. Its line breaks and tabs are all outside of strings.
  return value.kind === 'json'
    ? value.text.replaceAll(/[\t\n\r]/g, '')
    : JSON.stringify(value.text);
}
