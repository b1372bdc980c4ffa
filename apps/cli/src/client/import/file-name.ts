/** What the name of a file says about its format. No file is read as a format that its name contradicts. */
import { extname } from 'node:path';
import { UsageError } from '@kvstore/config';
import { isJson } from './json-records.ts';
import { bytesOf, isRegularFile } from './source.ts';

const FORMAT_BY_EXTENSION: Readonly<Record<string, string>> = {
  '.json': 'JSON',
  '.jsonl': 'JSON',
  '.ndjson': 'JSON',
  '.csv': 'CSV',
  '.tsv': 'CSV',
  '.yaml': 'YAML',
  '.yml': 'YAML',
  '.properties': 'Java properties',
  '.toml': 'TOML',
  '.ini': 'INI',
  '.xml': 'XML',
  '.hcl': 'HCL',
  '.tfvars': 'HCL',
};
const READABLE = new Set(['JSON', 'CSV', 'YAML', 'TOML', 'Java properties', '.env']);

export function formatByName(path: string): string | undefined {
  const isEnv = /[.]env([.][\w-]+)*$/.test(path);
  return FORMAT_BY_EXTENSION[extname(path).toLowerCase()] ?? (isEnv ? '.env' : undefined);
}

/** Throws `UsageError` if the name contradicts the content, which is JSON or else `textFormat`. */
export async function checkFileName(
  path: string,
  textFormat: 'CSV' | '.env' | 'Java properties',
): Promise<void> {
  const named = formatByName(path);
  if (named === undefined || !(await isRegularFile(path))) return;
  const isTable = textFormat === 'CSV';
  if (!READABLE.has(named)) {
    const asEnv = isTable ? '' : ', or add --format env if it is really a .env file';
    throw new UsageError(`${path} is ${named}, which cannot be read: convert it to JSON${asEnv}`);
  }
  if (named === 'CSV' && !isTable) throw new UsageError(`${path} is CSV, which needs --key-column`);
  const hasJson = await isJson(() => bytesOf(path));
  // JSON is valid YAML.
  if (named === (hasJson ? 'JSON' : textFormat) || (hasJson && named === 'YAML')) return;
  if (!hasJson && !(await hasText(path))) return;
  const remedy = isTable ? 'rename it' : 'rename it, or name its format with --format';
  const example = named === 'JSON' ? ', such as a comment or a code fence before it' : '';
  throw new UsageError(
    `${path} is named as ${named}, but has other content${example}: correct or ${remedy}`,
  );
}

/** An empty file fits every name. */
async function hasText(path: string): Promise<boolean> {
  for await (const chunk of bytesOf(path))
    if (/\S/.test(Buffer.from(chunk).toString())) return true;
  return false;
}
