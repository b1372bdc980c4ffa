import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { checkFileName } from './file-name.ts';

const folder = directoryForAllTests();

function check(name: string, content: string, textFormat: 'CSV' | '.env'): Promise<void> {
  const path = join(folder.path, name);
  writeFileSync(path, content);
  return checkFileName(path, textFormat);
}

test.each([
  ['APP.XML', '<a/>', '.env', 'is XML'],
  ['.env.hcl', 'port = 80', '.env', 'is HCL'],
  ['app.ini', 'id,a', 'CSV', 'is INI'],
  ['a.csv', 'a=1,2', '.env', 'needs --key-column'],
  ['a.json', 'A=1', '.env', 'is named as JSON'],
  ['a.jsonl', 'id,a', 'CSV', 'is named as JSON'],
  ['a.csv', '[{"id":1}]', 'CSV', 'is named as CSV'],
  ['.env.local', '{"a":1}', '.env', 'is named as .env'],
] as const)('%s with %j is not read as %s', async (name, content, textFormat, cause) => {
  await expect(check(name, content, textFormat)).rejects.toThrow(cause);
});

test.each([
  ['app.env', 'A=1', '.env'],
  ['settings.txt', 'A=1', '.env'],
  ['a.jsonl', '\n', '.env'],
  ['a.yaml', '{"a":1}', '.env'],
  ['a.json', '[{"id":1}]', 'CSV'],
  ['a.tsv', 'id\ta', 'CSV'],
] as const)('%s may have %j', async (name, content, textFormat) => {
  await expect(check(name, content, textFormat)).resolves.toBeUndefined();
});
