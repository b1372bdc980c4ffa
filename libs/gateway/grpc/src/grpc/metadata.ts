/** The header fields of a request as text. */
import type { HeaderField } from '../hpack/static-table.ts';

export class Metadata {
  readonly #fields: readonly HeaderField[];

  constructor(fields: readonly HeaderField[]) {
    this.#fields = fields;
  }

  /** The first value with this name, which must be in lower case. */
  get(name: string): string | undefined {
    return this.#fields.find((field) => field.name === name)?.value;
  }

  /** All values with this name, joined by commas. */
  getJoined(name: string): string | undefined {
    const fields = this.#fields.filter((field) => field.name === name);
    return fields.length === 0 ? undefined : fields.map(({ value }) => value).join(',');
  }
}
