/**
 * Encodes header blocks without state. It uses literals without indexing and without Huffman (RFC
 * 7541, section 6.2.2), and whole fields of the static table. The peer's dynamic table is never
 * used, so a block can be encoded once and sent on every connection.
 */
import { writeInteger } from './integer.ts';
import { STATIC_TABLE, type HeaderField } from './static-table.ts';

const indexByField = new Map<string, number>();
const indexByName = new Map<string, number>();
for (const [index, { name, value }] of STATIC_TABLE.entries()) {
  // HPACK counts from 1, so entry 0 is only a placeholder.
  if (index === 0) continue;
  if (!indexByName.has(name)) indexByName.set(name, index);
  if (value !== '') indexByField.set(`${name}\n${value}`, index);
}

/** Names and values are octets as Latin-1 text. */
export function encodeHeaders(fields: readonly HeaderField[]): Buffer {
  const block: number[] = [];
  for (const { name, value } of fields) {
    const fieldIndex = indexByField.get(`${name}\n${value}`);
    if (fieldIndex !== undefined) {
      // An indexed field (section 6.1): a set top bit, then the index with a 7-bit prefix.
      writeInteger(block, fieldIndex, 7, 0x80);
      continue;
    }
    // A literal field starts with four zero bits, then the index of its name in the static table,
    // with a 4-bit prefix. Index 0 means that the name follows as text.
    const index = indexByName.get(name) ?? 0;
    writeInteger(block, index, 4, 0x00);
    if (index === 0) writeText(block, name);
    writeText(block, value);
  }
  return Buffer.from(block);
}

/**
 * Writes a string (section 5.2): a zero bit for "no Huffman coding", the length with a 7-bit
 * prefix, then the octets.
 */
function writeText(block: number[], text: string): void {
  writeInteger(block, text.length, 7, 0x00);
  for (let at = 0; at < text.length; at++) block.push(text.charCodeAt(at) & 0xff);
}
