import { ProtoWriter } from './proto-writer.ts';

test.each(['61', 'c3a9', '61ff62', 'c3'])('the bytes %s are written as valid UTF-8', (hex) => {
  const bytes = Buffer.from(`00${hex}00`, 'hex');
  const written = new ProtoWriter().uint(1, 1).textFromBytes(2, bytes, 1, bytes.length - 1);
  const expected = new ProtoWriter().uint(1, 1).text(2, Buffer.from(hex, 'hex').toString());
  expect(written.finish()).toEqual(expected.finish());
});
