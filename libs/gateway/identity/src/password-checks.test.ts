import type { Failure } from '@kvstore/contract';
import { VirtualTime } from '@kvstore/testing';
import { PasswordChecks } from './password-checks.ts';
import {
  hashPassword,
  whyPasswordIsInvalid,
  isPasswordHash,
  DUMMY_HASH,
  passwordMatches,
} from './password-hash.ts';

test('a password matches only its own hash, in any Unicode normalization form', async () => {
  const [one, other] = await Promise.all([
    hashPassword('caf\u00e9 au lait'),
    hashPassword('caf\u00e9 au lait'),
  ]);
  expect(one).toMatch(/^scrypt\$16384\$8\$5\$[\w-]{22}\$[\w-]{43}$/);
  expect(one).not.toBe(other);
  await expect(passwordMatches('caf\u00e9 au lait', one)).resolves.toBe(true);
  await expect(passwordMatches('cafe\u0301 au lait', one)).resolves.toBe(true);
  await expect(passwordMatches('cafe au lait', one)).resolves.toBe(false);
  await expect(passwordMatches('', DUMMY_HASH)).resolves.toBe(false);
});

const SALT_AND_HASH = `${'A'.repeat(22)}$${'A'.repeat(43)}`;

test.each([
  [`scrypt$16384$8$5$${SALT_AND_HASH}`, true],
  [`scrypt$32768$8$3$${SALT_AND_HASH}`, true],
  [`scrypt$16383$8$5$${SALT_AND_HASH}`, false],
  [`scrypt$1$8$5$${SALT_AND_HASH}`, false],
  [`scrypt$65536$8$99$${SALT_AND_HASH}`, false],
  [`scrypt$99999999$8$1$${SALT_AND_HASH}`, false],
  [`scrypt$16384$8$5$${SALT_AND_HASH}A`, false],
  [`scrypt$16384$8$5$${SALT_AND_HASH}\n`, false],
  ['a password', false],
  ['', false],
])('%j is a hash with acceptable cost: %s', async (text, expected) => {
  expect(isPasswordHash(text)).toBe(expected);
  if (!expected) await expect(passwordMatches('password', text)).resolves.toBe(false);
});

test('passwords have 8 to 1,024 bytes', () => {
  expect(whyPasswordIsInvalid('1234567')).toBe('has 7 bytes, and needs at least 8');
  expect(whyPasswordIsInvalid('\u00e9\u00e9\u00e9\u00e9')).toBeUndefined();
  expect(whyPasswordIsInvalid('x'.repeat(1_024))).toBeUndefined();
  expect(whyPasswordIsInvalid('x'.repeat(1_025))).toBe('has 1025 bytes, and may have at most 1024');
});

/** Fake hashes that stay pending until `finish` is called. "right" is the right password. */
function heldChecks() {
  const time = new VirtualTime(1_000);
  const held: (() => void)[] = [];
  const hashed: string[] = [];
  const checks = new PasswordChecks({
    clock: time,
    fits: async (password, hash) => {
      hashed.push(hash);
      await new Promise<void>((resolve) => held.push(resolve));
      return password === 'right';
    },
  });
  const finish = async (): Promise<void> => {
    while (held.length > 0) {
      for (const end of held.splice(0)) end();
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { checks, time, hashed, finish };
}

test('two hashes run at once, 64 wait, and more are refused', async () => {
  const { checks, hashed, finish } = heldChecks();
  const answers = Array.from({ length: 67 }, (_, i) => checks.check(`user-${i}`, 'right', 'hash'));
  expect(await answers[66]).toMatchObject({ code: 'OVERLOADED', retryAfterMs: 1_000 });
  expect(hashed).toHaveLength(2);
  await finish();
  expect(await Promise.all(answers.slice(0, 66))).toEqual(Array.from({ length: 66 }, () => true));
  const later = checks.check('user-66', 'right', 'hash');
  await finish();
  expect(await later).toBe(true);
});

test('identical concurrent checks share one hash computation', async () => {
  const { checks, hashed, finish } = heldChecks();
  const answers = Array.from({ length: 100 }, () => checks.check('ann', 'right', 'hash'));
  await finish();
  expect(new Set(await Promise.all(answers))).toEqual(new Set([true]));
  expect(hashed).toHaveLength(1);
});

test('a username is limited to five wrong passwords a minute, even if they are concurrent', async () => {
  const { checks, time, hashed, finish } = heldChecks();
  const guess = async (password: string, name = 'ann'): Promise<boolean | Failure> => {
    const answer = checks.check(name, password, 'hash');
    await finish();
    return await answer;
  };
  const guesses = Array.from({ length: 10 }, (_, i) => checks.check('ann', `guess ${i}`, 'hash'));
  await finish();
  const answers = await Promise.all(guesses);
  expect(answers.slice(0, 5)).toEqual([false, false, false, false, false]);
  for (const answer of answers.slice(5)) {
    expect(answer).toMatchObject({ code: 'RATE_LIMITED', retryAfterMs: 60_000 });
  }
  expect(hashed).toHaveLength(5);
  time.goTo(31_000);
  expect(await guess('right')).toMatchObject({ code: 'RATE_LIMITED', retryAfterMs: 30_000 });
  expect(await guess('right', 'bob')).toBe(true);
  time.goTo(61_000);
  expect(await guess('right')).toBe(true);
});

test('right passwords do not count', async () => {
  const { checks, finish } = heldChecks();
  for (let i = 0; i < 20; i++) {
    const answer = checks.check('ann', 'right', 'hash');
    await finish();
    expect(await answer).toBe(true);
  }
});

test('an unknown username costs a hash of the usual kind, and never matches', async () => {
  const { checks, hashed, finish } = heldChecks();
  const answer = checks.check('eve', 'right', undefined);
  await finish();
  expect(await answer).toBe(false);
  expect(hashed).toEqual([DUMMY_HASH]);
  expect(isPasswordHash(DUMMY_HASH)).toBe(true);
});
