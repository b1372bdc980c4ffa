/**
 * Compares two encodings of random answers: directly from their results, and by the general codecs
 * from their message.
 */
import { encodeJson, encodeMessage, operationOf } from '@kvstore/api';
import type { Revision } from '@kvstore/std';
import { forSeeds } from '@kvstore/testing';
import { interleaved, randomRecord, randomText } from '../entry.test-support.ts';
import { type ExecutedOperation, TransactionAnswer } from './transaction-answer.ts';

const REPLY = operationOf('Transaction').reply;

test('an answer encodes to the same bytes as its message, even concurrently with others', async () => {
  await forSeeds(60, async (dice) => {
    const operation = (): ExecutedOperation => {
      const [key, record] = [`k${randomText(dice, 30)}`, randomRecord(dice)];
      const { modRevision } = record;
      const result = dice.pick<ExecutedOperation['result']>([
        { ...record, kind: 'put' },
        { ...record, kind: 'added', value: dice.pick([0, -1, 7, 2 ** 53 - 1, 1 - 2 ** 53]) },
        { kind: 'deleted', existed: dice.oneIn(2) },
        { kind: 'got', modRevision },
        { kind: 'got', modRevision },
      ]);
      return { key, result, entry: result.kind === 'got' && !dice.oneIn(4) ? record : undefined };
    };
    const outcome = { succeeded: dice.oneIn(2), revision: dice.pick([0, 7, 2 ** 40]) as Revision };
    const operations = dice.list(dice.oneIn(8) ? 512 : 6, operation);
    const answer = new TransactionAnswer('space', outcome, operations);

    const expected = encodeJson(REPLY, answer.message());
    expect(interleaved(() => answer.jsonPieces())).toEqual([expected, expected]);
    expect(answer.protobuf().equals(encodeMessage(REPLY, answer.message()))).toBe(true);
  });
});
