/** `kvstore history --prefix`: the revisions of a folder, in the form of `git log`. */
import type { KeyChange, KvClient, Revision } from '@kvstore/client';
import { loadContent } from '@kvstore/client/folders';
import { escapeControls, notice } from '../../terminal.ts';
import { quoted } from '../quoted.ts';
import type { Session } from '../session.ts';
import { changeLines, changeRow, type ShownChange } from './difference.ts';

export interface LogOptions {
  readonly limit: number;
  readonly showsValues: boolean;
}

/** Values are read for this many changes at a time. */
const PARALLEL_CHANGES = 16;

export async function printFolderHistory(
  { kv, output }: Session,
  prefix: string,
  { limit, showsValues }: LogOptions,
): Promise<void> {
  let count = 0;
  for await (const revision of kv.revisions(prefix)) {
    const { changes, changeCount, ...head } = revision;
    const parts = showsValues ? valuesOf(kv, revision) : undefined;
    if (output.isJson) {
      await output.printJson({ ...head, changes, change_count: changeCount });
      for await (const part of parts ?? []) await output.printJson(...part.map(changeRow));
    } else {
      const printLines = (lines: readonly string[]) => output.write(`${lines.join('\n')}\n`);
      await printLines([...(count > 0 ? [''] : []), ...headLines(revision), '']);
      if (parts === undefined) await printLines(changes.map(keyLine));
      for await (const part of parts ?? [])
        await printLines((await Promise.all(part.map(changeLines))).flat());
      if (changeCount > changes.length)
        await printLines([`and ${changeCount - changes.length} more`]);
    }
    if (++count === limit) break;
  }
  if (count === 0) notice(`the history has no change of a key that begins with ${quoted(prefix)}`);
}

function headLines({ revision, time, author, message }: Revision): string[] {
  return [
    `revision ${revision}`,
    ...(author === undefined ? [] : [`Author: ${author}`]),
    `Date:   ${time.toISOString()}`,
    ...(message === undefined
      ? []
      : [
          '',
          ...message
            .trimEnd()
            .split(/\r?\n/)
            .map((line) => `    ${line}`),
        ]),
  ].map((line) => escapeControls(line));
}

function keyLine({ type, key, version }: KeyChange): string {
  const sign = type !== 'put' ? '-' : version === 1 ? '+' : '~';
  return `${sign} ${escapeControls(key)}${type === 'expire' ? '  (expired)' : ''}`;
}

async function* valuesOf(
  kv: KvClient,
  { revision, changes }: Revision,
): AsyncGenerator<readonly ShownChange[]> {
  const contentAt = async (key: string, at: number) => {
    // A read takes revision 0 for the newest one.
    const entry = at === 0 ? undefined : await kv.get(key, { revision: at });
    return entry && loadContent(entry);
  };
  const shown = async ({ key }: KeyChange): Promise<ShownChange> => {
    const [before, after] = await Promise.all([
      contentAt(key, revision - 1),
      contentAt(key, revision),
    ]);
    return { key, before, after };
  };
  for (let at = 0; at < changes.length; at += PARALLEL_CHANGES)
    yield Promise.all(changes.slice(at, at + PARALLEL_CHANGES).map(shown));
}
