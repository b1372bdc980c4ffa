/** Walks the proto: no operation and no condition is added without its worst request. */
import { type MessageSchema, type OperationName, operationNames, operationOf } from '@kvstore/api';
import { CONTENTS } from './contents.ts';
import { FURTHER } from './further-requests.ts';
import type { Fields } from './rest-request.ts';
import { SAMPLED, sampleOf } from './sample-requests.ts';
import { operationIn, WORST } from './worst-requests.ts';

const content = CONTENTS['long keys with 256 array elements'];
const material = { content, lease: 1, version: 0, revision: 1, backup: '' };
const requests = [
  ...Object.entries({ ...WORST, ...FURTHER }).map(([title, [, request]]) => ({
    name: operationIn(title),
    request: request(material),
  })),
  ...(Object.keys(SAMPLED) as OperationName[]).map((name) => ({ name, request: sampleOf(name) })),
];

/**
 * The conditions of a message: its guards, with all fields and enum values within them. With
 * `values`, only those that one of them sets.
 */
function conditionsOf(
  message: MessageSchema,
  values?: readonly Fields[],
  inGuard = false,
): string[] {
  return message.fields.flatMap(({ name, type, mark }) => {
    const given = values?.flatMap((each) => each[name] ?? []);
    if (given?.length === 0) return [];
    const isCondition = inGuard || mark === 'GUARD' || mark === 'GUARD_MAY_BE_EMPTY';
    const path = `${message.name}.${name}`;
    const own = isCondition ? [path] : [];
    if (typeof type !== 'object') return own;
    if (type.is === 'message')
      return [...own, ...conditionsOf(type, given as Fields[] | undefined, isCondition)];
    const choices =
      given ?? [...type.numbers.keys()].filter((each) => !each.endsWith('UNSPECIFIED'));
    return isCondition ? choices.map((choice) => `${path} = ${choice as string}`) : [];
  });
}

test('every operation has a worst request', () => {
  const covered = new Set(requests.map(({ name }) => name));
  expect(new Set(operationNames).symmetricDifference(covered)).toEqual(new Set());
});

test('every condition is part of a worst request', () => {
  const declared = operationNames.flatMap((name) => conditionsOf(operationOf(name).request));
  const sent = requests.flatMap(({ name, request }) =>
    conditionsOf(operationOf(name).request, [request]),
  );
  expect(declared).toContain('RangeCondition.count');
  expect(new Set(declared).difference(new Set(sent))).toEqual(new Set());
});
