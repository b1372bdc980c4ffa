import { tokensIn } from '@kvstore/std';
import { checkSettings } from './compose-settings.ts';

test.each(['', '0', '65536', '8080-8082', '0.0.0.0:8080', '1e3', 'http'])(
  'the port "%s" is refused',
  (port) => expect(checkSettings({ KVSTORE_HTTP_PORT: port })).toHaveLength(1),
);

test('the quiet start is true or false', () => {
  expect(checkSettings({ KVSTORE_QUIET_START: 'false' })).toEqual([]);
  expect(checkSettings({ KVSTORE_QUIET_START: 'no' })).toHaveLength(1);
});

test('a token is accepted exactly when a gateway accepts it', () => {
  for (const token of ['!'.repeat(16), '~'.repeat(1024)]) {
    expect(checkSettings({ KVSTORE_AUTH_TOKEN: token })).toEqual([]);
    expect(tokensIn(Buffer.from(token))).toEqual([token]);
  }
  for (const token of [
    '',
    'x'.repeat(15),
    'x'.repeat(1025),
    'ä'.repeat(16),
    '$(openssl rand -hex 32)',
  ]) {
    expect(checkSettings({ KVSTORE_AUTH_TOKEN: token })).toHaveLength(1);
    expect(() => tokensIn(Buffer.from(token))).toThrow();
  }
});

test('variables of the image and of clients pass, and options without effect are refused', () => {
  const others = { KVSTORE_DATA_DIR: '/data', COMPOSE_PROFILES: 'backups', KVSTORE_USER: 'ann' };
  expect(checkSettings(others)).toEqual([]);
  const slips = { KVSTORE_DATA_DIR: '/srv', kvstore_http_port: '80', KVSTORE_AUTH_TOKN: 'a' };
  expect(checkSettings(slips)).toHaveLength(3);
});
