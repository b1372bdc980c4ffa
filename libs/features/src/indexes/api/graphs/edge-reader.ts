/**
 * Reads the target nodes of a graph edge. An edge is a stored record, one field of which names its
 * targets. That field is parsed by the same rules as an indexed field, so the nodes match what an
 * index on that field would contain. For example, if the field is `/to`, the record
 * `{"from": "ann", "to": "bob"}` has the target `bob`. An array field names several targets.
 *
 * A node's `id` is its name as written. Its `identity` comes from its index term, and is the same
 * for all spellings, such as `1` and `1.0`.
 */
import { decodeKey as textOf } from '@kvstore/service';
import { type IndexField, JsonScanner, type ValueRecord } from '@kvstore/state-machine';
import { ArrayElements } from '../../apply/array-elements.ts';
import { TermReader } from '../../apply/terms.ts';
import type { NodeName } from './search.ts';

const EMPTY_ARRAY = /^\[\s*\]$/;

export class EdgeReader {
  readonly #field: IndexField;
  readonly #termReader: TermReader;
  readonly #scanner: JsonScanner;
  /** Undefined unless the field is an array. */
  readonly #elements: ArrayElements | undefined;

  constructor(field: IndexField) {
    this.#field = field;
    this.#termReader = new TermReader([field]);
    this.#elements = field.isArray ? new ArrayElements(field.path) : undefined;
    this.#scanner = new JsonScanner([this.#elements?.pointer ?? field.path]);
  }

  /** Returns the node with this id, or an error text if the id does not fit the type of the field. */
  nodeNamed(id: string): NodeName | string {
    const term = this.#termReader.termOfTexts([id]);
    return typeof term === 'string' ? term : { identity: identityOf(term), id: () => id };
  }

  /** Returns the reason as a string if the edge is malformed. An empty array is valid and has no targets. */
  targetsOf(edge: ValueRecord): readonly NodeName[] | string {
    const terms = this.#termReader.termsOf(edge, edge.createRevision);
    if (typeof terms === 'string') return terms;
    // For an array, `termsOf` has only validated the edge. The ids come from the elements.
    if (this.#elements !== undefined) return this.#targetsInArray(this.#elements, edge);
    if (terms.length === 0) return this.#missingFieldReason;
    return terms.map((term) => ({ identity: identityOf(term), id: () => this.#idOf(edge) }));
  }

  get #missingFieldReason(): string {
    return `${this.#field.path} is missing`;
  }

  /**
   * Returns the targets of an edge whose field is an array. `termsOf` has already accepted the
   * edge, so all elements are valid and the casts below are safe.
   */
  #targetsInArray(elements: ArrayElements, edge: ValueRecord): readonly NodeName[] | string {
    const array = this.#fieldJsonOf(edge);
    const text = textOf(array);
    if (!text.startsWith('[')) return this.#missingFieldReason;
    const values = elements.valuesOf(array) as Uint8Array[];
    // The path may name a member within each element. If the array has elements but none has that
    // member, the field counts as missing.
    if (values.length === 0 && !EMPTY_ARRAY.test(text)) return this.#missingFieldReason;
    return values
      .map((value) => textOf(value))
      .filter((json) => json !== 'null')
      .map((json) => this.nodeNamed(idIn(json)) as NodeName);
  }

  #idOf(edge: ValueRecord): string {
    const { type, path } = this.#field;
    if (type === 'tag') return edge.tags.find(({ name }) => name === path)?.value as string;
    return idIn(textOf(this.#fieldJsonOf(edge)));
  }

  /** Returns the field's JSON, or no bytes if the edge does not have the field. */
  #fieldJsonOf({ value }: ValueRecord): Uint8Array {
    this.#scanner.scan(value);
    // The scanner reports a start and an end for each of its pointers, and has only one here.
    const { starts, ends } = this.#scanner;
    return starts[0] === -1 ? new Uint8Array(0) : value.subarray(starts[0], ends[0]);
  }
}

/** A number stays as it is written, so that it is not rounded. */
function idIn(json: string): string {
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}

function identityOf(term: Uint8Array): string {
  return Buffer.from(term.buffer, term.byteOffset, term.length).toString('latin1');
}
