import { PasswordCheckLimiter } from './guarded-checks.ts';

test('wrong passwords from others do not lock out a password that was already verified', async () => {
  const checks = new PasswordCheckLimiter({ concurrency: 1 });
  const ask = (password: string, wasRight?: boolean) =>
    checks.check('ann', [password], async () => password === 'right', wasRight);
  for (let n = 0; n < 5; n++) expect(await ask(`guess ${n}`)).toBe(false);
  expect(await ask('right')).toMatchObject({ code: 'RATE_LIMITED' });
  expect(await ask('right', true)).toBe(true);
  expect(await ask('right')).toMatchObject({ code: 'RATE_LIMITED' });
});
