/** Files for the tests of imports. */
import type { Dice } from '@kvstore/testing';
import type { Source } from '../import/source.ts';

export function sourceOf(file: string | Uint8Array, chunkBytes = 65_536): Source {
  const bytes = Buffer.from(file);
  return async function* () {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  };
}

/** The table as some spreadsheet might save it. */
export function saved(dice: Dice, table: readonly (readonly (string | number)[])[]): Source {
  const separator = dice.pick([',', ';', '\t', '|']);
  const [mark, end] = [dice.pick(['.', ',']), dice.pick(['\n', '\r\n', '\r'])];
  const [quotesAll, padding] = [dice.oneIn(3), dice.pick(['', separator])];
  const cellOf = (cell: string | number): string => {
    const text = typeof cell === 'number' ? String(cell).replace('.', mark) : cell;
    const isQuoted = quotesAll || text.includes(separator) || /["\n]|^ /.test(text);
    return isQuoted ? `"${text.replaceAll('"', '""')}"` : text;
  };
  const title = dice.pick([[], [`sep=${separator}`], ['The "Süd" hall, floor 2', '']]);
  const rows = table.flatMap((row) => [
    row.map(cellOf).join(separator) + padding,
    ...dice.pick([[], [], [''], [separator]]),
  ]);
  const text = [...title, ...rows].join(end) + dice.pick(['', end]);
  const bytes = dice.pick([
    Buffer.from(text),
    Buffer.from(`\ufeff${text}`),
    Buffer.from(`\ufeff${text}`, 'utf16le'),
    Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
  ]);
  return sourceOf(bytes, dice.pick([3, 17, 65_536]));
}
