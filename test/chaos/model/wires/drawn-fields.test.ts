import { takeDrawnFields } from './drawn-fields.ts';

const ENTRY = { key: 'a', value: '1', modRevision: 7 };

test.each([
  [{}, { drawn_id: 'default/a', drawn_value: 'MQ==', drawn_json: 1 }, 0],
  [{}, { drawn_id: 'default@7/a', drawn_value: 'Mg==', drawn_json: 2 }, 3],
  [{ revision: 9 }, { drawn_id: 'default@7/a' }, 0],
  [{ revision: 9 }, { drawn_id: 'default/a' }, 1],
])('a listing with %j and the fields %j has %d wrong ones', (request, drawn, count) => {
  const data = { keys: { entries: [{ ...ENTRY, ...drawn }] } };
  expect(takeDrawnFields(data, request)).toHaveLength(count);
  expect(data.keys.entries).toEqual([ENTRY]);
});
