/**
 * What an unset, null, empty or zero value means in a request. `enum Mark` in the proto describes
 * the marks, and this file is their one check: REST, gRPC, GraphQL and the command call it, and the
 * TypeScript client gets a generated copy. So it imports nothing.
 *
 * Invariant: a field that restricts a request is either absent or restricts it.
 */

/** `unset`: the field is named without a value, as by `undefined` or a GraphQL variable that is not set. */
type Blank = 'unset' | 'null' | 'empty' | '0';

/** The blank values that each mark refuses. Otherwise `unset` and `null` mean "not given". */
const REFUSED = {
  GUARD: ['unset', 'null', 'empty'],
  GUARD_MAY_BE_EMPTY: ['unset', 'null'],
  BOUND: ['unset', 'null', 'empty', '0'],
  LOWER_BOUND: ['unset', 'null', 'empty'],
  NAMESPACE: ['null', 'empty'],
  RIGHT: ['empty', '0'],
  REMOVABLE: [],
  EXPIRY: [],
} satisfies Record<string, readonly Blank[]>;

export type Mark = keyof typeof REFUSED;

/** The fields of a message that have a mark, or hold messages with marks. */
export type Marks = readonly {
  readonly name: string;
  readonly mark?: Mark | undefined;
  readonly members?: Marks | undefined;
}[];

type Fields = Readonly<Record<string, unknown>>;

/** `text` continues a sentence after the path of the field. */
type Fault = Readonly<{ field: string; text: string }>;

/**
 * Checks a request as it was written, before any default is filled in. Returns the first fault.
 * Values of a wrong type are left to the decoder.
 */
export function requestFault(marks: Marks, request: unknown): Fault | undefined {
  if (typeof request !== 'object' || request === null) return undefined;
  const { clear } = request as Fields;
  for (const { name, mark, members } of marks) {
    if (!Object.hasOwn(request, name) || (Array.isArray(clear) && clear.includes(name))) continue;
    const value = (request as Fields)[name];
    const fault = mark && valueFault(mark, value);
    if (fault !== undefined) return { field: name, text: fault };
    const innerFault = members && membersFault(members, value);
    if (innerFault !== undefined) return { ...innerFault, field: name + innerFault.field };
  }
  return undefined;
}

function membersFault(members: Marks, value: unknown): Fault | undefined {
  const items: readonly unknown[] = Array.isArray(value) ? value : [value];
  for (let at = 0; at < items.length; at++) {
    const fault = requestFault(members, items[at]);
    if (fault !== undefined)
      return { ...fault, field: `${items === value ? `[${at}]` : ''}.${fault.field}` };
  }
  return undefined;
}

/** Checks the value of a field that is named. The result continues a sentence after that name. */
export function valueFault(mark: Mark, value: unknown): string | undefined {
  const blank = blankOf(value);
  if (blank === undefined || !(REFUSED[mark] as readonly Blank[]).includes(blank)) return undefined;
  if (mark === 'NAMESPACE') return `is ${blank}: name a namespace, or leave it out`;
  const fault = `is ${blank}, so it would limit nothing: give it a value`;
  if (mark.endsWith('BOUND')) return `${fault}. Leave it out only if the other fields limit enough`;
  const removal = mark === 'RIGHT' ? '. To remove the restriction, list it in clear' : '';
  return `${fault}, or leave it out${removal}`;
}

export function blankOf(value: unknown): Blank | undefined {
  if (value === undefined) return 'unset';
  if (value === null) return 'null';
  if (value === 0) return '0';
  if (typeof value !== 'object') return value === '' ? 'empty' : undefined;
  const { length } = 'length' in value ? value : Object.keys(value);
  return length === 0 ? 'empty' : undefined;
}
