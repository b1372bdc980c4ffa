import fc from 'fast-check';
import { minifyJson, JsonError, JsonScanner } from './json-scanner.ts';

function scans(text: string): boolean {
  const scanner = new JsonScanner(text);
  try {
    scanner.scanValue();
  } catch (error) {
    if (error instanceof JsonError) return false;
    throw error;
  }
  return scanner.peek() === '';
}

function parsed(text: string): { readonly value: unknown } | undefined {
  try {
    return { value: JSON.parse(text) };
  } catch {
    return undefined;
  }
}

test('the scanner accepts what JSON.parse accepts, and compacting keeps the meaning', () => {
  const insert = fc.constantFrom(...'{}[]",:\\ \t\n\u00a0-+.0eEuT'.split(''), '');
  fc.assert(
    fc.property(fc.jsonValue(), fc.nat(), fc.nat(1), insert, (value, place, removed, char) => {
      const valid = JSON.stringify(value, undefined, 1);
      const at = place % valid.length;
      const text = valid.slice(0, at) + char + valid.slice(at + removed);
      expect(scans(text)).toBe(parsed(text) !== undefined);
      if (scans(text))
        expect(parsed(Buffer.from(minifyJson(text)).toString())).toEqual(parsed(text));
    }),
    { numRuns: 2_000 },
  );
});
