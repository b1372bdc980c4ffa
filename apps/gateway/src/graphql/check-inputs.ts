/**
 * Checks the inputs of a mutation against the marks of their requests, before any field runs.
 *
 * GraphQL removes an input member whose variable is unset before a resolver sees it. So this file
 * reads the input from the document's syntax tree, where such a member is present but undefined. A
 * variable that is null counts as unset too.
 *
 * Any other null means "not given", because generated clients send it for every member that is not
 * set. It is refused only if it leaves a guard empty, or stands for a bound that a delete needs.
 */
import {
  type FieldSchema,
  type MessageSchema,
  operationOf,
  type OperationName,
  valueFault,
} from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import { valueFromASTUntyped } from 'graphql';
import type { PreparedOperation } from './execution/execute.ts';
import { fieldsOf } from './messages.ts';
import { type Fault, isMissing, operandFault } from './operands.ts';

type Input = Readonly<Record<string, unknown>>;

/** Throws `FailureException`. */
export function checkInputs({ plan: { root }, variables }: PreparedOperation): void {
  if (root.kind !== 'object') return;
  const values = withNullsUnset(variables ?? {});
  for (const { name, info } of root.fields) {
    const argument = info.fieldNodes[0]?.arguments?.find((each) => each.name.value === 'input');
    if (argument === undefined) continue;
    const operation = info.fieldName.replace(/^./, (letter) => letter.toUpperCase());
    const input = valueFromASTUntyped(argument.value, values) as Input;
    const fault = inputFault(operationOf(operation as OperationName).request, input, 'input');
    if (fault === undefined) continue;
    const [path, text] = fault;
    refuse(`Nothing was written. In ${name}, ${path} ${text}.`, path.slice('input.'.length));
  }
}

function inputFault(schema: MessageSchema, input: Input, path: string): Fault {
  const fields = fieldsOf(schema);
  for (const name in input) {
    // The conditions of a transaction's operation have other names than their fields.
    const field =
      fields.get(name) ?? (schema.name === 'OperationCondition' ? CONDITION : undefined);
    if (field === undefined || (input[name] === null && mayBeNull(name, schema, input))) continue;
    const fault = memberFault(field, input[name], `${path}.${name}`);
    if (fault !== undefined) return fault;
  }
  return operandFault(schema, input, path);
}

/**
 * A range is given by a prefix or by its two ends. If one of these forms is complete, the other may
 * be null as a whole. Any other null bound would widen the range, or move it to another namespace.
 */
function mayBeNull(name: string, schema: MessageSchema, input: Input): boolean {
  const fields = fieldsOf(schema);
  const isBound = (member: string) => fields.get(member)?.mark?.endsWith('BOUND') === true;
  if (!isBound(name)) return true;
  if (name === 'namespace') return false;
  const ends = [...fields.keys()]
    .filter((member) => isBound(member) && member !== 'namespace' && member !== 'prefix')
    .map((member) => input[member]);
  if (name === 'prefix') return !ends.some(isMissing);
  return !isMissing(input['prefix']) && ends.every(isMissing);
}

const CONDITION = { mark: 'GUARD_MAY_BE_EMPTY', type: 'bytes' } as const;

function memberFault(
  { mark, type }: Pick<FieldSchema, 'mark' | 'type'>,
  value: unknown,
  path: string,
): Fault {
  // A literal of the type `BigInt` may be a string.
  if (mark === 'EXPIRY' && Number(value) === 0)
    return [
      path,
      'is 0, which would never expire: give it a value, or leave it out. To remove an expiry, use setTtl with removeTtl: true',
    ];
  const fault = mark && valueFault(mark, value);
  if (fault !== undefined) return [path, fault];
  if (value === undefined || typeof type !== 'object' || type.is !== 'message') return undefined;
  // GraphQL accepts a single item in place of a list.
  const items = (Array.isArray(value) ? value : [value]) as readonly (Input | undefined)[];
  for (const [at, item = {}] of items.entries()) {
    const place = items === value ? `${path}[${at}]` : path;
    const itemFault = inputFault(type, item, place);
    if (itemFault !== undefined) return itemFault;
    if (mark !== undefined && Object.values(item).every(isMissing))
      return [place, valueFault('GUARD', {}) ?? ''];
  }
  return undefined;
}

function withNullsUnset(variables: Input): Input {
  // No prototype, so that `$toString` is unset like any other variable.
  const values = Object.create(null) as Record<string, unknown>;
  for (const name in variables) values[name] = variables[name] ?? undefined;
  return values;
}
