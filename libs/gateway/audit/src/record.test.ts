import { createHmac } from 'node:crypto';
import { forSeeds } from '@kvstore/testing';
import { AuditKey } from './record.ts';

test('the HMAC is the one that the manual describes, for texts of any length', async () => {
  const key = new AuditKey('a secret');
  const derived = createHmac('sha256', 'a secret').update('kvstore audit').digest();
  await forSeeds(100, (dice) => {
    const bytes = dice.bytes(dice.pick([2, 200, 9_000]));
    const expected = createHmac('sha256', derived).update(bytes).digest('hex').slice(0, 32);
    expect(key.mac(bytes.toString('latin1'))).toBe(expected);
  });
});
