import { conditionFailed } from '@kvstore/contract';
import { grpcFailure } from './grpc-failure.ts';

test('the trailers stay small when thousands of conditions have failed', () => {
  const failed = Array.from({ length: 4_096 }, (_, operation) => ({ operation, key: 'k' }));
  const { metadata } = grpcFailure(conditionFailed('mismatch', '', { extra: { failed } }), 'id');
  const details = String(metadata?.['grpc-status-details-bin']);
  expect(details).toContain('[{"operation":0,"key":"k"},');
  expect(details.length).toBeLessThan(3_000);
});
