import { Chainer } from './chainer.ts';
import { AuditKey, chainRecords, encodeEntry, NO_RECORD } from './record.ts';

test('batches of any size continue one chain, with or without the worker thread', async () => {
  const key = new AuditKey('a secret');
  const name = { gateway: 'gateway-1', destination: 'file', chain: key.newChainId() };
  const entries = Array.from({ length: 1_000 }, (_, i) =>
    encodeEntry({ event: 'data_access', operation: 'Put', keys: [`line\n\u2028я-${i}`] }),
  );
  const whole = chainRecords(key, name, NO_RECORD, entries);
  const chainer = new Chainer(key, name);
  const parts = [];
  let head = NO_RECORD;
  try {
    for (const count of [1, 500, 9, 490]) {
      const part = await chainer.chain(head, entries.splice(0, count));
      parts.push(part.lines);
      head = part.head;
    }
  } finally {
    await chainer.close();
  }
  expect(head).toEqual(whole.head);
  expect(Buffer.concat(parts).equals(whole.lines)).toBe(true);
});
