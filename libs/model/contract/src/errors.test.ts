import { ErrorCodes, errorRow, failure, FailureException, orThrow } from './errors.ts';

describe('the error table', () => {
  test('every code has a status on every protocol, a title and a remedy', () => {
    expect(ErrorCodes.length).toBeGreaterThan(20);
    for (const code of ErrorCodes) {
      const row = errorRow(code);
      expect(row.http).toBeGreaterThanOrEqual(400);
      expect(row.grpc).toBeGreaterThan(0);
      expect(row.graphql).toBe(code);
      expect(row.title).not.toBe('');
      expect(row.remedy).toMatch(/\.$/);
    }
  });

  test('an error is retryable if the request was certainly not applied, and not if it may have been', () => {
    expect(errorRow('COMMIT_UNKNOWN')).toMatchObject({ http: 504, retryable: false });
    expect(errorRow('DEADLINE_EXCEEDED')).toMatchObject({ http: 504, retryable: true });
    expect(errorRow('NO_LEADER')).toMatchObject({ http: 503, retryable: true });
  });
});

test('orThrow throws a failure, and returns any other answer', () => {
  expect(() => orThrow(failure('UNAVAILABLE', 'no leader'))).toThrow(FailureException);
  for (const answer of [undefined, [], { kind: 'rejected', code: 'UNAVAILABLE' }]) {
    expect(orThrow(answer)).toBe(answer);
  }
});
