import { AnswerKind, type ReadAnswer, ReadStatus } from '@kvstore/contract';
import { revision } from '@kvstore/std';
import type { GetRequest } from './kv-cluster.ts';
import { getResultOf, queryAnswerOf } from './read-results.ts';

test('the refusal of a future revision names the field', () => {
  const refusal = { code: 'INVALID_ARGUMENT', extra: { field: 'revision' } };
  const future = { kind: AnswerKind.future } as ReadAnswer;
  const request = { atRevision: revision(9) } as GetRequest;
  expect(getResultOf(future, request, revision(1))).toMatchObject(refusal);

  const at = { revision: revision(9), logTime: undefined };
  const reply = { status: ReadStatus.served, revision: revision(1), result: Uint8Array.of(5) };
  const query = { kind: 'namespaces', at, resumeAt: undefined } as const;
  expect(queryAnswerOf(query, reply)).toMatchObject(refusal);
});
