/**
 * Refuses writes whose JSON or query lacks a value. A decoded message cannot tell that apart from
 * an empty value, which would empty a key or widen a delete.
 */
import { FieldError } from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import type { Query } from '../query.ts';

interface Item {
  readonly type?: string;
  readonly delete?: boolean;
}

export type WriteLists = Readonly<Record<string, readonly Item[] | undefined>>;

const WRITE_LISTS = ['entries', 'operations', 'success', 'failure'];

/** `body` is a transaction or a batch of puts that has been decoded without error. Throws `FieldError`. */
export function checkOperands(body: WriteLists): void {
  for (const list of WRITE_LISTS) {
    body[list]?.forEach((item, at) => {
      if ('value' in item || 'json' in item || 'by' in item || item.delete === true) return;
      // The entries of a batch have no type.
      const type = item.type?.toLowerCase() ?? 'put';
      if (type === 'add') throw new FieldError(`The body needs ${list}[${at}].by, an integer.`);
      if (type !== 'put') return;
      throw new FieldError(
        `The body needs ${list}[${at}].value or json. For an empty value, write "value": "".`,
      );
    });
  }
}

/** An empty bound of a range delete may come from an unset shell variable. Throws `FailureException`. */
export function checkBounds(query: Query): void {
  for (const name of ['prefix', 'start', 'end']) {
    if (query.get(name) !== '') continue;
    refuse(
      `The query parameter ${name} is empty, so it would not limit the delete: give it a value, or leave it out.`,
    );
  }
}
