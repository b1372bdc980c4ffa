import { execFileSync } from 'node:child_process';
import { shellWord } from './shell-word.ts';

test('a word that needs no quoting is not quoted', () => {
  for (const word of ['/srv/data', 'http://127.0.0.1:8080/a', 'a=b,c@d']) {
    expect(shellWord(word)).toBe(word);
  }
});

test('a shell reads every word back as it was', () => {
  const words = [
    '',
    ' ',
    'my data',
    "it's",
    `"'"`,
    '$HOME',
    '`a`',
    'a\\b',
    'a\nb',
    '*',
    '~',
    '!',
    '#a',
    'http://[::1]:8080/a',
    'é',
    'a;b',
    'a&b',
    '{a,b}',
    '\t',
    '<',
    "''",
  ];
  const command = `printf '%s\\0' ${words.map(shellWord).join(' ')}`;
  const read = execFileSync('/bin/sh', ['-c', command], { encoding: 'utf8' });
  expect(read.split('\0').slice(0, -1)).toEqual(words);
});
