/**
 * Refuses writes whose JSON lacks a value. A decoded message cannot tell that apart from an empty
 * value, which would empty a key.
 */
import { BodyError } from '@kvstore/api';

interface Item {
  readonly type?: string;
  readonly value?: string | null;
  readonly by?: number | null;
  readonly delete?: boolean | null;
}

export type WriteLists = Readonly<Record<string, readonly Item[] | null>>;

const WRITE_LISTS = ['entries', 'operations', 'success', 'failure'];

/** `body` is a transaction or a batch of puts that has been decoded without error. Throws `FieldError`. */
export function checkOperands(body: WriteLists): void {
  for (const list of WRITE_LISTS) {
    body[list]?.forEach((item, at) => {
      const operand = item.value ?? item.by ?? undefined;
      if (operand !== undefined || 'json' in item || item.delete === true) return;
      // The entries of a batch have no type.
      const type = item.type?.toLowerCase() ?? 'put';
      if (type === 'add') throw new BodyError(`needs ${list}[${at}].by, an integer`);
      if (type !== 'put') return;
      throw new BodyError(
        `needs ${list}[${at}].value or json. For an empty value, write "value": ""`,
      );
    });
  }
}
