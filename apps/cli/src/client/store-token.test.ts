import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { tokenSource } from './store-token.ts';

const folder = directoryForAllTests();

test('--token-file takes a JWT of any length, and reads it again after a rotation', async () => {
  const path = join(folder.path, 'token');
  const read = tokenSource({ text: (name) => (name === 'token-file' ? path : undefined) });
  for (const length of [1_129, 8_000]) {
    const jwt = 'head.claims.'.padEnd(length, 's');
    writeFileSync(path, jwt);
    expect(await read?.()).toBe(jwt);
  }
});
