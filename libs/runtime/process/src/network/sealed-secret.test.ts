import { sealSecret, secretReceiver } from './sealed-secret.ts';

const secret = Buffer.from('a secret of the cluster');

test('only the intended recipient can open a sealed secret', () => {
  const [receiver, other] = [secretReceiver(), secretReceiver()];
  const sealed = sealSecret(receiver.publicKey, secret) ?? '';
  expect(receiver.open(sealed)).toEqual(secret);
  expect(other.open(sealed)).toBeUndefined();
  expect(Buffer.from(sealed, 'base64').includes(secret)).toBe(false);
});

test('a modified or truncated secret is not opened, and an invalid key is refused', () => {
  const receiver = secretReceiver();
  const sealed = Buffer.from(sealSecret(receiver.publicKey, secret) ?? '', 'base64');
  for (let at = 0; at < sealed.length; at += 7) {
    const changed = Buffer.from(sealed);
    changed[at] = (changed[at] as number) ^ 1;
    expect(receiver.open(changed.toString('base64'))).toBeUndefined();
  }
  expect(receiver.open(sealed.subarray(0, 50).toString('base64'))).toBeUndefined();
  const zeroKey = Buffer.from(receiver.publicKey, 'base64').fill(0, 12).toString('base64');
  for (const text of ['', 'no key', zeroKey, Buffer.alloc(44).toString('base64')]) {
    expect(receiver.open(text)).toBeUndefined();
    expect(sealSecret(text, secret)).toBeUndefined();
  }
});
