import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { readTokens } from './token-file.ts';

const folder = directoryForAllTests();

test('the error for an invalid token file names the option, the path and the remedy', async () => {
  const short = join(folder.path, 'short');
  writeFileSync(short, 'secret');
  await expect(readTokens(short)).rejects.toMatchObject({
    code: 'CONFIGURATION',
    message: `auth_token_file: ${short}: line 1 has 6 characters, but a token needs at least 16`,
    remedy: expect.stringContaining('openssl rand') as string,
  });
  const none = join(folder.path, 'none');
  await expect(readTokens(none)).rejects.toThrow(`auth_token_file: there is no file ${none}`);
  await expect(readTokens(folder.path)).rejects.toThrow(`cannot read ${folder.path} (EISDIR)`);
});
