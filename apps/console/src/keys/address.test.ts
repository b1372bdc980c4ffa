import { addressOf, foldersOf, linkTo } from './address.ts';

const home = { namespace: 'shop', prefix: 'app:' };

test.each(['a/b', 'a/', '..', '100%2F', 'a+b &c=d?#', ' 🙂\n'])('a link leads to %j', (name) => {
  for (const separator of ['/', ':', '']) {
    for (const place of [
      { prefix: name },
      { prefix: '', key: name },
      { prefix: '', order: 'newest' as const },
      { prefix: name, show: 'history' as const },
    ]) {
      const address = { namespace: 'default', separator, ...place };
      const { hash } = new URL(linkTo(address), 'http://127.0.0.1');
      expect(addressOf(hash.slice('#keys?'.length), home)).toEqual(address);
    }
  }
});

test('the link of a key is short, and shows its folder', () => {
  expect(linkTo({ namespace: 'default', key: 'a//b/c' })).toBe('#keys?key=a//b/c');
  expect(foldersOf(addressOf('key=a//b/c', home))).toEqual(['a/', 'a//', 'a//b/']);
});
