import { hash } from 'node:crypto';
import { sha256 } from '../src/adapters/common/sha256.ts';

test('the digest is that of Node.js, for every length of the padding', () => {
  for (let length = 0; length < 300; length++) {
    const bytes = Uint8Array.from({ length }, (_, i) => i * 37 + length);
    expect(sha256(bytes)).toBe(hash('sha256', bytes));
  }
});
