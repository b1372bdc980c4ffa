/** Converts the comparisons of a request to those of a command. Throws `FailureException`. */
import type { Compare as CompareMessage } from '@kvstore/api';
import {
  type Compare,
  DECIMAL_BYTES_MAX,
  DECIMAL_COMPARE_LEVEL,
  decimalOf,
} from '@kvstore/state-machine';
import { bytesOf, refuseField } from '../fields.ts';

const TARGETS = {
  VERSION: 'version',
  CREATE_REVISION: 'create-revision',
  MOD_REVISION: 'mod-revision',
  EXISTS: 'exists',
} as const;
const RELATIONS = {
  COMPARE_OP_UNSPECIFIED: 'equal',
  EQUAL: 'equal',
  NOT_EQUAL: 'not-equal',
  LESS: 'less',
  GREATER: 'greater',
} as const;

export function compareOf(message: CompareMessage, index: number, featureLevel: number): Compare {
  const { target, op, value, number, decimal } = message;
  const [key, relation, name] = [bytesOf(message.key), RELATIONS[op], `compare[${index}]`];
  if (target === 'COMPARE_TARGET_UNSPECIFIED') return refuseField(`${name}.target`, 'is missing');
  if (target !== 'VALUE') {
    if (number === undefined || (target === 'EXISTS' && number > 1)) {
      const needed = target === 'EXISTS' ? 'true or false, or 1 or 0' : 'a number';
      return refuseField(name, `compares ${target}: it needs ${needed}`);
    }
    return { key, relation, target: TARGETS[target], operand: number };
  }
  const operands = [value, number, decimal].filter((each) => each !== undefined);
  if (operands.length !== 1)
    return refuseField(name, 'compares a value: it needs one string, bytes or number');
  if (value !== undefined) return { key, relation, target: 'value', operand: value };
  const operand = bytesOf(decimal ?? String(number));
  if (decimalOf(operand) === undefined) {
    return refuseField(
      name,
      `needs a number such as 100 or -0.5, of at most ${DECIMAL_BYTES_MAX} characters`,
    );
  }
  // Programs compare JSON numbers for equality while their store is being upgraded, too.
  const isEquality = relation === 'equal' || relation === 'not-equal';
  const comparesBytes = isEquality && featureLevel < DECIMAL_COMPARE_LEVEL;
  return { key, relation, target: comparesBytes ? 'value' : 'decimal', operand };
}
