import { encodeDocument, NO_DOCUMENT } from './access-document.ts';
import { Access } from './access.ts';

test('a caller that arrives while older rules finish loading waits for its own revision', async () => {
  for (let microtasks = 0; microtasks < 8; microtasks++) {
    const access = new Access({ event: () => undefined });
    const document = encodeDocument(NO_DOCUMENT);
    let revision = 0;
    const query = async () => ({ kind: 'answered', result: { revision: ++revision, document } });
    access.attachClient({ query } as unknown as Parameters<Access['attachClient']>[0]);
    const first = access.waitForRevision(1);
    for (let n = 0; n < microtasks; n++) await Promise.resolve();
    await access.waitForRevision(2);
    expect(access.revision).toBe(2);
    await first;
  }
});
