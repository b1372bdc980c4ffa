/**
 * Command output: JSON lines for programs, a table for people, or raw bytes. Control characters in
 * the data are escaped on a terminal, apart from line breaks and tabs.
 */
import { once } from 'node:events';
import { UsageError } from '@kvstore/config';
import { columnWidths, textTable } from '@kvstore/std';
import { CommandError } from '../command-error.ts';
import { escapeControls, escapeControlsInLines } from '../terminal.ts';

export type Row = Readonly<Record<string, unknown>>;

const LINE_FEED = 10;

export class Output {
  readonly isJson: boolean;
  /**
   * One streaming decoder serves all writes, because a multi-byte character may be split between
   * two of them.
   */
  readonly #decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  /** The column widths and names of the table being printed. Later rows may widen a column. */
  #widths: readonly number[] = [];
  #columns: readonly string[] = [];

  constructor(format = 'table') {
    if (format !== 'json' && format !== 'table') {
      throw new UsageError(`-o must be json or table, not ${JSON.stringify(format)}`);
    }
    this.isJson = format === 'json';
  }

  /** Prints a value. On a terminal, adds a trailing line feed if the value has none. */
  async printValue(bytes: Uint8Array): Promise<void> {
    const needsNewline = process.stdout.isTTY && bytes.at(-1) !== LINE_FEED;
    await this.write(needsNewline ? Buffer.concat([bytes, Buffer.from('\n')]) : bytes);
  }

  /** Prints a large value, reading each part only after the previous one is written. */
  async printValueInParts(parts: AsyncIterable<Uint8Array>): Promise<void> {
    let last: Uint8Array = new Uint8Array();
    for await (const part of parts) {
      await this.write(part);
      last = part;
    }
    if (process.stdout.isTTY && last.at(-1) !== LINE_FEED) await this.write('\n');
  }

  async write(data: string | Uint8Array): Promise<void> {
    const shown = process.stdout.isTTY ? this.#forTerminal(data) : data;
    // `exitOnOutputError` decides what an error means.
    if (!process.stdout.write(shown)) await once(process.stdout, 'drain').catch(() => undefined);
  }

  #forTerminal(data: string | Uint8Array): string {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    return escapeControlsInLines(this.#decoder.decode(bytes, { stream: true }));
  }

  async printJson(...values: readonly unknown[]): Promise<void> {
    await this.write(values.map((value) => `${jsonOf(value)}\n`).join(''));
  }

  /** Further calls with the same columns continue the table. */
  async printRows(rows: readonly Row[], columns?: readonly string[]): Promise<void> {
    if (this.isJson) return this.printJson(...rows);
    if (rows.length === 0) return;
    const names = columns ?? [...new Set(rows.flatMap(Object.keys))];
    const lines = rows.map((row) => names.map((name) => cellOf(row[name])));
    if (names.join() !== this.#columns.join()) {
      this.#columns = names;
      lines.unshift(names.map((name) => name.toUpperCase()));
      this.#widths = [];
    }
    this.#widths = columnWidths(lines, this.#widths);
    await this.write(textTable(lines, this.#widths));
  }

  async streamRows<Item>(items: AsyncIterable<Item>, rowOf: (item: Item) => Row): Promise<void> {
    for await (const part of batchesOf(items)) await this.printRows(part.map(rowOf));
  }

  /** Prints JSON lines, whatever the output format. */
  async printJsonLines<Item>(
    items: AsyncIterable<Item>,
    toJson: (item: Item) => unknown,
  ): Promise<void> {
    let text = '';
    for await (const item of items) {
      text += `${jsonOf(toJson(item))}\n`;
      // Flush by size, not by line count, because one line can have 16 MiB.
      if (text.length < BUFFER_CHARS) continue;
      await this.write(text);
      text = '';
    }
    await this.write(text);
  }

  /**
   * Prints keys, each followed by `separator`. A pipe gets them unescaped, so a key that contains
   * the separator ends the command: the next program would act on other keys.
   */
  async printKeys(keys: AsyncIterable<string>, separator: '\n' | '\0'): Promise<void> {
    const { isTTY } = process.stdout;
    for await (const part of batchesOf(keys)) {
      const ambiguousKey = isTTY ? undefined : part.find((key) => key.includes(separator));
      if (ambiguousKey !== undefined) {
        const [what, remedy] =
          separator === '\n' ? ['line break', '-0 or -o json'] : ['NUL', '-o json'];
        throw new CommandError(
          `the key ${JSON.stringify(ambiguousKey)} contains a ${what} and would read as several keys: use ${remedy}`,
        );
      }
      await this.write((isTTY ? part.map(escapeControls) : part).join(separator) + separator);
    }
  }

  /** Prints a whole reply: its plain fields first, then a table for each list. */
  async printDocument(reply: Row): Promise<void> {
    if (this.isJson) return this.printJson(reply);
    const flat = flattened(reply);
    const plainFields = Object.entries(flat).filter(([, value]) => !isTable(value));
    await this.write(
      textTable(plainFields.map(([name, value]) => [escapeControls(name), cellOf(value)])),
    );
    for (const [name, value] of Object.entries(flat)) {
      if (isTable(value)) await this.#table(name, value);
    }
  }

  /**
   * Prints a list under its name, as one table. If the items contain tables themselves, each item
   * is printed as a document instead.
   */
  async #table(name: string, items: readonly Row[]): Promise<void> {
    await this.write(`\n${name}\n`);
    // Forget the previous table, so that `printRows` prints a header even for the same columns.
    this.#columns = [];
    const rows = items.map(flattened);
    const hasTables = rows.some((row) => Object.values(row).some(isTable));
    if (!hasTables) return this.printRows(rows);
    for (const row of rows) await this.printDocument(row);
  }
}

const BATCH_ITEMS = 500;
/** The number of characters to buffer before writing. */
const BUFFER_CHARS = 65_536;

/** Batches items, so that many lines are written at once and the table columns fit all of them. */
async function* batchesOf<Item>(items: AsyncIterable<Item>): AsyncGenerator<readonly Item[]> {
  let part: Item[] = [];
  for await (const item of items) {
    part.push(item);
    if (part.length < BATCH_ITEMS) continue;
    yield part;
    part = [];
  }
  if (part.length > 0) yield part;
}

/** The maximum length of a table cell on a terminal. */
const CELL_MAX = 100;

/** The data of a job may have a `bigint`. A replacer is slow, so it is only the second try. */
function jsonOf(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch {
    const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };
    return JSON.stringify(value, (_name, each: unknown) =>
      typeof each === 'bigint' ? rawJSON(String(each)) : each,
    );
  }
}

function cellOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  const text = typeof value === 'string' ? value : jsonOf(value);
  const line = escapeControls(text);
  return process.stdout.isTTY && line.length > CELL_MAX ? `${line.slice(0, CELL_MAX - 1)}…` : line;
}

function isTable(value: unknown): value is readonly Row[] {
  return Array.isArray(value) && typeof value[0] === 'object';
}

/** Flattens nested objects to dotted field names, such as `log.bytes`. */
function flattened(row: Row): Row {
  return Object.fromEntries(
    Object.entries(row).flatMap(([name, value]): (readonly [string, unknown])[] => {
      if (typeof value !== 'object' || value === null || Array.isArray(value))
        return [[name, value]];
      return Object.entries(flattened(value as Row)).map(([inner, each]) => [
        `${name}.${inner}`,
        each,
      ]);
    }),
  );
}
