/** A standby builds the indexes that are ready at its source. */
import { pair, Region, until } from './pair.test-support.ts';

afterEach(() => Region.closeAll());

test('indexes reach a standby, follow its keys, and are enforced after its promotion', async () => {
  const [primary, standby] = await pair();
  const add = (name: string, field: string) =>
    primary.call('PUT', `admin/indexes/${name}`, { prefix: 'u/', fields: [field], unique: true });
  const put = (key: string, mail: string, team: string) => ({
    ...{ type: 'put', key, value: JSON.stringify({ mail, team }) },
  });
  const write = (...operations: object[]) =>
    primary.call('POST', 'transaction?timeout=60s', { operations });
  const schema = JSON.stringify({ required: ['mail'] });
  // The first use of a schema starts a thread, which takes seconds on a busy machine.
  const set = await primary.call('PUT', 'admin/schema?timeout=60s', { prefix: 'u/', schema });
  expect(set).not.toHaveProperty('code');
  await write(put('u/1', 'a', 'red'), put('u/2', 'b', 'red'));
  expect([await add('mail', '/mail'), await add('team', '/team')]).toMatchObject([
    { state: 'ready' },
    { state: 'failed' },
  ]);
  await until(async () => (await standby.call('GET', 'admin/indexes/mail'))['state'] === 'ready');
  expect(await standby.call('GET', 'admin/indexes')).toMatchObject({
    indexes: [{ name: 'mail', state: 'ready', keys: 2 }],
  });

  await write(put('u/1', 'b', 'red'), put('u/2', 'a', 'blue'));
  await add('team', '/team');
  expect(await standby.mirror('promote')).toMatchObject({ role: 'primary' });
  for (const query of ['mail?eq=a', 'team?eq=blue']) {
    const page = await standby.call('GET', `indexes/${query}`);
    expect(page).toMatchObject({ entries: [{ key: 'u/2' }] });
  }
  const codeOf = async (value: object) =>
    (await standby.call('PUT', 'keys/u/3?timeout=60s', value))['code'];
  expect([await codeOf({ mail: 'a' }), await codeOf({ team: 'green' })]).toEqual([
    'UNIQUE_VIOLATION',
    'SCHEMA_VIOLATION',
  ]);
});
