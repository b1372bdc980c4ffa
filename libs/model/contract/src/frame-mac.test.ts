import { createHmac } from 'node:crypto';
import { SeededRandom } from '@kvstore/std';
import { FrameMac, MAC_BYTES } from './frame-mac.ts';

test.each([16, 32, 64, 65, 200])(
  'the MAC under a key of %i bytes is that of OpenSSL, at every length',
  (keyBytes) => {
    const random = new SeededRandom(keyBytes);
    const bytesOf = (length: number) => Uint8Array.from({ length }, () => random.below(256));
    const key = bytesOf(keyBytes);
    const mac = new FrameMac(key);
    const data = bytesOf(2_200);
    const wrong: number[] = [];
    for (let length = 0; length + MAC_BYTES <= data.length; length++) {
      const frame = data.slice(0, length + MAC_BYTES);
      const expected = createHmac('sha256', key).update(frame.subarray(0, length)).digest();
      const isForged = mac.hasValidMac(frame);
      mac.sign(frame);
      const isSame = expected.subarray(0, MAC_BYTES).equals(frame.subarray(length));
      if (isForged || !isSame || !mac.hasValidMac(frame)) wrong.push(length);
    }
    expect(wrong).toEqual([]);
  },
);
