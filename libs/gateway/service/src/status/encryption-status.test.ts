import type { NodeStatus } from '@kvstore/cluster-client';
import type { EncryptionState } from '@kvstore/contract';
import { encryptionStatus } from './encryption-status.ts';

const UNDER_A = { masterKey: 'file:a', opens: ['file:a'], bytesByMasterKey: { 'file:a': 5 } };

/** `changed` overrides the state of the storage of node-2. If undefined, that storage does not answer. */
function statusWith(changed: Partial<EncryptionState> | undefined) {
  const encryption = { ...UNDER_A, plaintextBytes: 0, plainLeftovers: [], isResealing: false };
  const storage = changed && { encryption: { ...encryption, ...changed } };
  return encryptionStatus([
    { node: 'node-2', consensus: { encryption }, storage },
    { node: 'node-1', consensus: { encryption }, storage: { encryption } },
  ] as unknown as NodeStatus[]);
}

test('encryption is complete when every byte is under the current master key', () => {
  expect(statusWith({})).toMatchObject({ enabled: true, complete: true, warnings: [] });
});

test.each([
  ['plain text', { plaintextBytes: 1 }, []],
  ['a previous key', { bytesByMasterKey: { 'file:old': 1 } }, []],
  ['a key that failed its check', { keyError: 'refused' }, ['storage node-2: refused']],
  ['a running reseal', { isResealing: true }, []],
  ['a silent process', undefined, ['storage node-2 does not answer']],
  ['a process without a key', { masterKey: undefined, opens: [] }, ['none on storage node-2']],
  [
    'a key that the others lack',
    { masterKey: 'file:b', opens: ['file:b', 'file:a'], bytesByMasterKey: {} },
    ['file:a on consensus node-1, storage node-1, consensus node-2; file:b on storage node-2'],
  ],
])('encryption is incomplete with %s', (_, changed, warnings) => {
  expect(statusWith(changed)).toMatchObject({
    complete: false,
    warnings: warnings.map((text) => expect.stringContaining(text) as unknown),
  });
});
