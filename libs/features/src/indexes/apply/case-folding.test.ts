import { crc32c, encodeUtf8 } from '@kvstore/std';
import { foldCase } from './case-folding.ts';

/** No higher Unicode plane has letters with case. */
const CHARACTERS = Array.from({ length: 0x2_0000 }, (_, code) => String.fromCodePoint(code)).filter(
  (character) => !/\p{Surrogate}/u.test(character),
);

test('two letters fold alike exactly if a regular expression of the pinned Node.js matches them case-insensitively', () => {
  const cased = CHARACTERS.filter(
    (each) => /[\p{CWCM}\p{CWCF}]/u.test(each) || foldCase(each) !== each,
  );
  const classes = new Map<string, string>();
  for (const each of cased) classes.set(foldCase(each), (classes.get(foldCase(each)) ?? '') + each);
  const text = cased.join('');
  const wrong = [...classes].filter(
    ([folded, members]) => text.match(new RegExp(folded, 'giu'))?.join('') !== members,
  );
  // A later Unicode version adds letters. Exclude them here: the table must stay as it is.
  expect(wrong).toEqual([]);
});

test('the table is the one that stored indexes were built with', () => {
  expect(crc32c(encodeUtf8(foldCase(CHARACTERS.join(''))))).toBe(1_400_706_997);
});

test('folding depends on no locale and no position, and keeps accents', () => {
  expect(foldCase('Ann@Example.ORG ΟΔΌΣ οδός STRAẞE Iİı É')).toBe(
    'ann@example.org οδόσ οδόσ straße iİı é',
  );
});
