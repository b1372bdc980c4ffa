import { putVarint, VARINT_BYTES_MAX } from './proto-numbers.ts';

function plainVarint(value: number): number[] {
  return value < 0x80 ? [value] : [(value % 0x80) | 0x80, ...plainVarint(Math.floor(value / 0x80))];
}

test('a varint of every length has seven bits in each byte, and stays within its maximum', () => {
  for (let bits = 0; bits <= 53; bits++) {
    for (const value of [2 ** bits - 1, 2 ** (bits - 1), 0.7 * 2 ** bits].map(Math.floor)) {
      const bytes = new Uint8Array(VARINT_BYTES_MAX);
      const end = putVarint(new DataView(bytes.buffer), 0, value);
      expect([...bytes.subarray(0, end)]).toEqual(plainVarint(value));
    }
  }
});
