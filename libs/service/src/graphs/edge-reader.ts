/** Reads the node that an edge leads to, by the rules of an indexed field: an index on that field has the same nodes. */
import { type IndexField, JsonScanner, TermReader, type ValueRecord } from '@kvstore/state-machine';
import { textOf } from '../operations/entry.ts';
import type { NodeName } from './search.ts';

export class EdgeReader {
  readonly #field: IndexField;
  readonly #terms: TermReader;
  readonly #scanner: JsonScanner;

  constructor(field: IndexField) {
    this.#field = field;
    this.#terms = new TermReader([field]);
    this.#scanner = new JsonScanner([field.path]);
  }

  /** A string: why no edge can lead to such a node. */
  nodeNamed(id: string): NodeName | string {
    const term = this.#terms.termOfTexts([id]);
    return typeof term === 'string' ? term : { identity: identityOf(term), id: () => id };
  }

  /** A string: why it leads nowhere. */
  targetOf(edge: ValueRecord): NodeName | string {
    const term = this.#terms.termOf(edge) ?? `${this.#field.path} is missing`;
    return typeof term === 'string'
      ? term
      : { identity: identityOf(term), id: () => this.#idOf(edge) };
  }

  /** A number stays as it is written, so that it is not rounded. */
  #idOf({ value, tags }: ValueRecord): string {
    const { type, path } = this.#field;
    if (type === 'tag') return tags.find(({ name }) => name === path)?.value as string;
    this.#scanner.scan(value);
    const written = textOf(value.subarray(this.#scanner.starts[0], this.#scanner.ends[0]));
    return type === 'string' ? (JSON.parse(written) as string) : written;
  }
}

function identityOf(term: Uint8Array): string {
  return Buffer.from(term.buffer, term.byteOffset, term.length).toString('latin1');
}
