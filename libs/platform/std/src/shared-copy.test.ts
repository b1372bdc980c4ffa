import { copyFromShared } from './shared-copy.ts';

test('at every alignment, the source is copied whole and nothing around it changes', () => {
  const memory = new Uint8Array(new SharedArrayBuffer(700));
  memory.set(memory.map((_, at) => 1 + (at % 251)));
  for (let from = 0; from < 8; from++) {
    for (let at = 0; at < 8; at++) {
      const source = memory.subarray(from, from + 601);
      const [target, expected] = [new Uint8Array(620).subarray(3), new Uint8Array(617)];
      copyFromShared(source, target, at);
      expected.set(source, at);
      expect([...target]).toEqual([...expected]);
    }
  }
});
