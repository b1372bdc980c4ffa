import { failure } from '@kvstore/contract';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { Access } from '../access/access.ts';
import { certificateOf } from './credentials.ts';
import { GatewayAuthenticator } from './gateway-authenticator.ts';
import { TokenAuthenticator } from './token-authenticator.ts';

test.each([
  ['a password', 'NO_LEADER', `Basic ${btoa('ada:secret')}`],
  ['a certificate', 'NO_LEADER', certificateOf('ada')],
  ['a wrong token', 'UNAUTHENTICATED', 'Bearer wrong'],
])('while a gateway with a token cannot read the users, %s gets %s', async (_, code, sent) => {
  const access = new Access(new KvLogger('warn', { write: () => undefined }));
  const refuse = () => Promise.resolve(failure('NO_LEADER', 'There is no leader.'));
  access.attachClient({ get: refuse, query: refuse, write: refuse });
  const authenticator = new GatewayAuthenticator({
    access,
    verifiers: { password: () => Promise.resolve(false), ldap: undefined, jwt: undefined },
    tokens: new TokenAuthenticator(['the-token-0123456789']),
  });
  await authenticator.verify(sent);
  expect(authenticator.admit(sent)).toMatchObject({ code });
});
