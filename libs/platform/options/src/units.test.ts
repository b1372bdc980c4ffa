import { parseByteSize } from './units.ts';

describe('byte sizes', () => {
  test.each([
    ['0', 0],
    ['1024', 1024],
    ['7B', 7],
    ['64MB', 67_108_864],
    ['64MiB', 67_108_864],
    ['1KiB', 1024],
    ['2GB', 2_147_483_648],
    ['1.5GB', 1_610_612_736],
    ['64 mb', 67_108_864],
    ['64M', 67_108_864],
    ['1TB', 1024 ** 4],
  ])('%s is read as %d bytes', (text, expected) => {
    expect(parseByteSize(text)).toBe(expected);
  });

  test.each(['', '-1MB', '1.5', '1,5MB', 'MB', '1PB', '9007199254740991GB'])(
    '%p is not a byte size',
    (text) => {
      expect(parseByteSize(text)).toBeUndefined();
    },
  );
});
