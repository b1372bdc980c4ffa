import { OPEN_STORE_WARNING, type RestoreState } from '@kvstore/contract';
import { RestoreAccess, type RestoreAccessParts } from './restore-access.ts';

test.each([
  [false, false, [OPEN_STORE_WARNING]],
  [true, false, []],
  [false, true, []],
])(
  'a restore without users, now with a token %s and users %s',
  async (isProtected, hasUsers, warnings) => {
    const access = { rules: { hasUsers }, refreshFromReplica: async () => undefined };
    const parts = { access, authenticator: { isProtected } } as unknown as RestoreAccessParts;
    const state = {
      phase: 'done',
      settings: { users: 'none' },
      warnings: [],
    } as unknown as RestoreState;
    expect(await new RestoreAccess(parts).withAccessWarning(state)).toMatchObject({ warnings });
  },
);
