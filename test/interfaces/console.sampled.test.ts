/** The console of a real cluster, in a real browser. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { listedProblem, problemsIn } from '@kvstore/contract';
import { amount, eventually, longTest, some } from '@kvstore/testing';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { Cluster, killLeftoverClusters } from '../support/cluster.ts';
import { ConsolePage } from '../support/console-page.ts';
import { Writers } from '../support/workloads/writers.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  const directory = temporaryDirectory();
  let cluster: Cluster;
  let gateway: string;
  let kv: KvClient;
  let browser: Browser;
  let page: ConsolePage;

  beforeAll(async () => {
    const backups = join(directory.path, 'backups');
    const copies = join(directory.path, 'copies');
    for (const folder of [backups, copies]) mkdirSync(folder);
    cluster = await Cluster.start({
      dataDir: join(directory.path, 'data'),
      args: ['--no-restart', '--nodes', `${amount(1, 3)}`],
      env: { KVSTORE_BACKUP_FOLDER: backups, KVSTORE_BACKUP_COPY_FOLDER: copies },
    });
    gateway = cluster.http[0]!;
    kv = new KvClient(gateway, { timeout: '60s' });
    browser = await Browser.start();
    page = new ConsolePage(browser);
  });
  beforeEach(() => page.open(gateway, '#cluster'));
  afterEach(() => {
    expect(
      browser.requested.filter((url) => !url.startsWith(gateway) && !/^(data|about):/.test(url)),
    ).toEqual([]);
    expect(
      browser.faults.filter((fault) => /exceptionDetails|Security Policy/.test(fault)),
    ).toEqual([]);
  });
  afterAll(async () => {
    await browser.close();
    await killLeftoverClusters();
    directory.remove();
  });

  longTest()('a member whose storage is down is not called healthy', async () => {
    const storage = cluster.names('storage').at(-1)!;
    const { node } = cluster.member(storage);
    await page.click('Members');
    await cluster.kill(storage);
    try {
      await page.shows(new RegExp(`${node} voter \\S+ storage does not answer`));
      await page.look('members-storage-down');
      await page.open(gateway, '#cluster');
      await eventually('the overview prints exactly the problems of the status', async () => {
        const lines = problemsIn(await kv.call('Status', {}, { timeout: '2s' })).map(listedProblem);
        const notices = await browser.evaluate(
          `[...document.querySelectorAll('[role=status] > .notice')].map((it) => it.textContent).join('\\n')`,
        );
        // The console shows commands as code, without their backticks.
        return lines.length > 0 && notices === lines.join('\n').replaceAll('`', '');
      });
      await page.shows(`${node}: storage does not answer. Start it`);
      await page.look('cluster-storage-down');
      await page.click('Members');
    } finally {
      await cluster.startAgain(storage);
    }
    await page.shows(new RegExp(`${node} voter \\S+ healthy`));
  });

  longTest()(
    'a member is made the leader, and may be stopped only while the others are up',
    async () => {
      const leader = await cluster.leader();
      const { node } = cluster.member(cluster.names('consensus').find((name) => name !== leader)!);
      await page.click('Members');
      await page.click(`Make leader: ${node}`);
      await page.shows(`${node} was made the leader.`);
      await page.click(`May I stop it? ${node}`);
      await page.shows(`${node} may be stopped. ${node} is the leader, so writes pause`);
      await page.look('members');
      await cluster.kill(leader);
      try {
        await page.shows(new RegExp(`^(?!.*may be stopped).*Do not stop ${node}`));
        await page.look('members-do-not-stop');
      } finally {
        await cluster.startAgain(leader);
      }
      await page.shows(`${node} may be stopped.`);
    },
  );

  longTest()('adding a member that is not running fails at the first attempt', async () => {
    await page.click('Members');
    await page.fill('Name of the node', 'node-9');
    await browser.evaluate(`{
      const send = fetch;
      window.posts = 0;
      window.fetch = (url, request) => ((posts += request.method === 'POST'), send(url, request));
    }`);
    await page.click('Add');
    await page.shows(/node-9.*UNAVAILABLE/);
    expect(await browser.evaluate('posts')).toBe(1);
    await page.look('members-absent');
  });

  longTest()('the keys come back after an outage, and the roles follow the store', async () => {
    await page.shows('Healthy');
    await cluster.kill('gateway-1');
    try {
      await page.click('Data');
      await page.shows(/No connection.*no answer/);
      await page.look('outage');
    } finally {
      await cluster.startAgain('gateway-1');
    }
    await page.shows(/^(?!.*(No connection|no answer)).*(No keys here|Sorted by name)/);
    await page.goTo('Cluster', 'Roles');
    await page.shows('None.');
    await kv.call('RoleSet', { role: 'late', permissions: ['kvstore:read'] });
    await page.shows('late kvstore:read');
    await kv.call('RoleDelete', { role: 'late' });
  });

  test('a conflicting edit changes nothing until the user has seen the other edit', async () => {
    const options = { tags: { team: 'blue' }, ttl: '1h', contentType: 'text/csv' } as const;
    await kv.put('config', 'size,1\r\ncolour,red\r\n', { ...options, contentType: 'text/plain' });
    await page.openKey('config');
    await page.fill('Value', 'size,2\ncolour,red\n');
    await kv.put('config', 'size,1\r\ncolour,green\r\n', options);
    const theirs = (await kv.get('config'))!;
    await page.click('Save');
    await page.shows(`written at revision ${theirs.revision} after you opened it`);
    await page.shows('− size,1 − colour,green + size,2 + colour,red');
    await page.look('conflict');
    expect(await page.valueOf('Value')).toBe('size,2\ncolour,red\n');
    expect(await kv.get('config')).toMatchObject({ version: 2 });

    await page.click('Overwrite');
    await page.shows('Saved as version 3');
    expect(await kv.get('config')).toMatchObject({
      value: 'size,2\r\ncolour,red\r\n',
      contentType: 'text/csv',
      tags: options.tags,
      expiresAt: theirs.expiresAt,
    });
    await page.shows(`From revision ${theirs.revision} to`);
    await page.click(`Compare from revision ${theirs.createRevision}`);
    await page.shows(/From revision \d+ to \d+ − size,1 \+ size,2 colour,red/);
    await page.look('history');
  });

  test('Overwrite repeats a refused restore or upload, and shows the tags that it drops', async () => {
    const first = await kv.put('redo', 'first');
    await kv.put('redo', 'second');
    await page.openKey('redo');
    await page.shows(`From revision ${first.revision} to`);
    await kv.put('redo', 'first', { tags: { owner: 'ops' } });
    await page.click(`Restore revision ${first.revision}`);
    await page.click('Yes, restore');
    await page.shows('− tag owner=ops');
    // The second half of a double click.
    await browser.evaluate(`document.querySelector('.notice .danger')
      .dispatchEvent(new MouseEvent('click', { detail: 2 }))`);
    await page.look('conflict-tags');
    await page.click('Overwrite');
    await page.shows('Saved as version 4');
    expect(await kv.get('redo')).toMatchObject({ value: 'first', version: 4 });

    await kv.put('redo', 'theirs');
    await page.upload('Replace with file', 'new.txt', 'text/plain', Buffer.from('of a file'));
    await page.click('Yes, replace');
    await page.shows(/− theirs \+ \(9 B, of the file new.txt\)/);
    await page.click('Overwrite');
    await page.shows('Saved as version 6');
    expect((await kv.get('redo'))?.value).toBe('of a file');
  });

  longTest()(
    'a key that has ended meanwhile is made again only with a time to live that is typed',
    async () => {
      await kv.put('brief', 'old', { ttl: '1h', tags: { team: 'blue' } });
      await page.openKey('brief');
      await page.fill('Value', 'new');
      await kv.delete('brief');
      await page.click('Save');
      await page.click('Overwrite');
      expect(await browser.evaluate('document.querySelector("[name=ttl]:invalid") !== null')).toBe(
        true,
      );
      await page.fill('Time to live', '3600');
      await page.click('Overwrite');
      await page.shows('Saved as version 1');
      expect(await kv.get('brief')).toMatchObject({
        value: 'new',
        tags: { team: 'blue' },
        expiresAt: expect.any(Date),
      });
    },
  );

  longTest()('nothing can be typed that a slow save would drop', async () => {
    await page.openKey('slow');
    await page.fill('Value', 'one');
    cluster.signal('gateway-1', 'SIGSTOP');
    try {
      await page.click('Save');
      await page.fill('Value', 'two');
      expect(await page.valueOf('Value')).toBe('one');
    } finally {
      cluster.signal('gateway-1', 'SIGCONT');
    }
    await page.shows('Saved as version 1');
  });

  test.each(some(['<img src=x>', '100%', 'a@b:c', '#x', 'a//b', '..', '.', '🙂', 'a b?c=d'], 2))(
    'the key %s is opened, changed and deleted by mouse',
    async (key) => {
      await kv.put(key, 'old');
      await page.goTo('Data', 'Keys');
      await page.choose('Separator', '');
      await page.click('List');
      await page.shows(/Type TTL(?!.* folder )/);
      await page.click(key);
      expect(await page.valueOf('Value')).toBe('old');
      await page.fill('Value', 'new');
      await page.click('Save');
      await page.shows(/Saved as version 2.*− old \+ new/);
      expect(await kv.get(key)).toMatchObject({ value: 'new' });
      await page.click('Delete');
      await page.click('Yes, delete');
      await page.shows(/Deleted\..* deleted .* version 2/);
      expect(await kv.get(key)).toBeUndefined();
    },
  );

  test('a key is made and deleted with the keyboard alone', async () => {
    const enter = async (name: string): Promise<void> => {
      await page.tabTo(name);
      await browser.press('Enter');
    };
    await enter('Data');
    await enter('New key');
    await page.tabTo('Name');
    await browser.type('typed');
    await browser.press('Enter');
    await page.tabTo('Value');
    await browser.type('by keys');
    await enter('Save');
    await page.shows('Saved as version 1');
    expect(await kv.get('typed')).toMatchObject({ value: 'by keys', contentType: 'text/plain' });
    await enter('Delete');
    await enter('Yes, delete');
    await page.shows('Deleted.');
  });

  longTest()(
    'a watch shows changes as they come, and misses none while its gateway is away',
    async () => {
      await page.goTo('Data', 'Watch');
      await page.fill('Prefix', 'live/');
      await browser.press('Enter');
      await page.shows('Watching after revision');
      await kv.put('live/a', 'one');
      await kv.put('other', 'two');
      await page.shows('put live/a one');
      await cluster.kill('gateway-1');
      await cluster.startAgain('gateway-1');
      await kv.delete('live/a');
      const both = /Value [\d :-]+ delete live\/a – [\d :-]+ put live\/a one gateway-1/;
      await page.shows(both);
      const { entries = [] } = await kv.call('History', { key: 'live/a' });
      expect(
        await browser.evaluate(`[...document.querySelectorAll('time')].map((it) => it.title)`),
      ).toEqual(entries.map((entry) => entry.updated_at));
      await page.look('watch');
      await page.click('live/a');
      await page.shows(/History .* deleted .* version 1/);
      await browser.evaluate('history.back()');
      await page.shows(both);
      await page.click('Pause');
      await kv.put('live/b', 'meanwhile');
      await page.click('Resume');
      await page.shows(/Value [\d :-]+ put live\/b meanwhile [\d :-]+ delete/);
    },
  );

  longTest()('indexes are listed, a failed one with its cause', async () => {
    await kv.put('indexed/a', { mail: 1 });
    await kv.call('IndexAdd', { name: 'mail', prefix: 'indexed/', fields: ['/mail'] });
    await kv.call('IndexAdd', { name: 'number', prefix: 'indexed/', fields: ['number:/mail'] });
    await kv.call('IndexAdd', { name: 'misspelt', prefix: 'indexed/', fields: ['/mial'] });
    await page.goTo('Data', 'Indexes');
    await page.shows(/mial no ready 0 1 .* misspelt: /);
    await page.shows('number default/indexed/* number:/mail no ready 1');
    await page.shows('"indexed/a": /mail has the type number, not string');
    await page.look('indexes');
    await kv.delete('indexed/a');
  });

  test('an index is added, searched and removed', async () => {
    await Promise.all(
      Array.from({ length: 60 }, (_, age) =>
        kv.put(`people/${age}`, { teams: ['All', age % 2 === 0 ? 'Blue' : 'Red'], age }),
      ),
    );
    await kv.put('people/new', {});
    await page.goTo('Data', 'Indexes');
    await page.click('New index');
    await page.fill('Name', 'team');
    await page.fill('Key prefix', 'people/');
    await page.fill('Field 1', 'teams');
    await page.choose('Type of field 1', 'each:nocase:');
    await page.click('Add a field');
    await page.fill('Field 2', '/age');
    await page.choose('Type of field 2', 'number:');
    await page.click('Add index');
    await page.shows('use /teams.');
    await page.look('index-add');
    await page.fill('Field 1', '/teams');
    await page.click('Add index');
    await page.shows('each:nocase:/teams, number:/age no ready 60 1');

    await page.click('team');
    await page.shows('60 matching keys');
    await page.click('Next page');
    await page.shows('TTL people/50 ');
    await page.fill('each:nocase:/teams', 'BLUE');
    await page.fill('At least', '50');
    await page.check('Highest first');
    await page.click('Find');
    await page.shows(/ 5 matching keys Name .* Written Size Type TTL people\/58 .* people\/50 /);
    await page.look('index-find');
    await page.click('people/58');
    expect(await page.valueOf('Value')).toContain('"age": 58');

    await page.open(gateway, '#indexes?name=team&eq2=7');
    await page.shows('also fill in all the fields before it.');
    await page.click('All indexes');
    await page.click('Remove team');
    await page.click('Yes, remove');
    await page.shows('The index team was removed.');
    await expect(kv.call('IndexGet', { name: 'team' })).rejects.toMatchObject({
      code: 'KEY_NOT_FOUND',
    });
    await kv.deleteRange('people/');
  });

  longTest()('an index on the order of creation needs no path', async () => {
    await page.goTo('Data', 'Indexes');
    await page.click('New index');
    await page.fill('Name', 'created');
    await page.fill('Key prefix', 'chat/');
    await page.click('Add index');
    await page.shows('Fill in each field');
    await page.choose('Type of field 1', 'create_revision');
    await page.click('Add index');
    await page.shows('create_revision no ready');
    await kv.call('IndexRemove', { name: 'created' });
  });

  test('a schema is shown, checked against the stored values, and deleted', async () => {
    await kv.put('typed/old', { count: 1 });
    await kv.call('SchemaSet', {
      prefix: 'typed/',
      schema: '{"type":"object","required":["title"]}',
    });
    await page.goTo('Data', 'Schemas');
    await page.click('typed/*');
    await page.shows('"required": [ "title" ]');
    await page.click('Check stored values');
    await page.shows(/Violations among 1 checked .*typed\/old .*title/);
    await page.look('schema');
    await page.click('All schemas');
    await page.click('Delete typed/*');
    await page.click('Yes, delete');
    await page.shows('None yet.');
  });

  longTest()('many roles are sorted, paged and filtered', async () => {
    const roles = Array.from({ length: 30 }, (_, n) => `team-${30 - n}`);
    for (const role of roles)
      await kv.call('RoleSet', { role, permissions: [`kvstore:read:of-${role}/*`] });
    await page.goTo('Cluster', 'Roles');
    await page.shows(/1–25 of 30 .* team-9 \S+ Edit Delete team-10 /);
    await page.click('Next roles');
    await page.shows('26–30 of 30');
    await page.look('roles-paged');
    await page.fill('Filter roles', 'OF-team-7');
    await page.shows(/Actions team-7 \S+ Edit Delete New role /);
    for (const role of roles) await kv.call('RoleDelete', { role });
  });

  longTest()('usage shows the largest folders, and the hottest keys', async () => {
    const folders = ['images', 'orders', 'users', 'sessions', 'config', '<b>'];
    await Promise.all(
      folders.flatMap((folder, i) =>
        [1, 2, 3].map((n) => kv.put(`shop/${folder}/${n}`, 'x'.repeat(60_000 >> i))),
      ),
    );
    for (let n = 0; n < 30; n++) await kv.get(`shop/config/${n % 3 === 0 ? 1 : 2}`);
    await page.goTo('Data', 'Usage');
    await page.click('shop/');
    await page.shows(/in 18 keys.* images\/ 3 176 KB 51 % orders\/ 3 .* <b>\/ 3 /);
    await page.shows(/Hot keys.* shop\/config\/2 20 1 .*through gateway-1 only/);
    await page.look('usage');
  });

  longTest()('a quota for folders is listed, and shows the usage of a folder', async () => {
    const quota = { namespace: 'default', prefix: 'homes/' };
    await kv.call('FolderQuotaSet', { ...quota, keys: 4 });
    await Promise.all([kv.put('homes/ann/a', 'x'), kv.put('homes/ann/b', 'x')]);
    await page.open(gateway, '#cluster');
    await page.fill('Folder in homes/', 'ann');
    await page.click('Show');
    await page.shows(/2 keys, 24 \w+, 50 %/);
    await page.look('folder-quotas');
    await kv.call('FolderQuotaDelete', quota);
  });

  longTest()('a series is plotted, with its latest value', async () => {
    const samples = Array.from({ length: 300 }, (_, i) => ({
      time: Date.now() - 10_000 * (i + 1),
      value: Math.round(400 * Math.sin(i / 20) - 125) / 100,
    }));
    await kv.series('room/<1>').append(samples);
    await page.goTo('Data', 'Series');
    await page.click('room/<1>');
    await page.shows(/avg of 10 s ?-1.25/);
    await page.look('series');
    await page.fill('Name', 'none');
    await page.click('Plot');
    await page.shows('The series has no samples in this time range.');
  });

  longTest()('an old series is found, and its range is dragged, moved and typed', async () => {
    const start = Date.UTC(2024, 4, 1);
    const samples = Array.from({ length: 3_600 }, (_, value) => ({
      time: start + value * 1_000,
      value,
    }));
    await kv.series('old').append(samples);
    await page.open(gateway, '#series?namespace=default&name=old&period=hour&until=&aggregate=max');
    await page.shows('The series has no samples in this time range. The latest sample is 3599');
    await page.click('Go there');
    await page.shows(/max of 10 s ?\d/);
    await browser.dragAcross(`document.querySelector('.u-over')`);
    await page.shows(/max of 5 s ?\d/);
    await page.click('Earlier');
    await page.shows(/max of 5 s ?1[12]\d\d /);
    await page.look('series-range');
    await page.choose('Until', '2020-01-01T12:00');
    await page.click('Apply');
    await page.shows('"From" must be earlier than "Until".');
  });

  longTest()('a sink is added, paused and removed', async () => {
    await page.click('Sinks');
    await page.fill('Name', 'billing');
    await page.fill('Prefix', 'bill/');
    await page.click('Add');
    await page.shows('billing pull default/bill/* no reader');
    await page.shows('The sink billing was added.');
    expect([await page.valueOf('Name'), await page.valueOf('Prefix')]).toEqual(['', '']);
    await page.look('sinks-no-reader');
    await kv.call('Changes', { sink: 'billing' });
    await page.shows('billing pull default/bill/* running');
    await page.click('Pause billing');
    await page.shows('billing pull default/bill/* paused');
    await page.look('sinks');
    await page.click('Remove billing');
    await page.click('Yes, remove');
    await page.shows('None yet.');
  });

  test('a backup is made', async () => {
    await eventually('the first backup is over', async () => {
      const { backups } = await kv.call('BackupList', {});
      return backups?.backups?.length === 1 && !backups.running;
    });
    await page.click('Backups');
    await page.click('Back up now');
    await page.shows(/Z-\d+ .* Verify \d+T\d+Z-\d+/);
    await page.shows(/Backups are copied to .*copies ?[.] The copy has \d+T\d+Z-\d+/);
    await page.shows(/Can restore from .* to /);
    await page.shows('Back up now Stored backups');
    await page.look('backups');
  });

  // From here on the store has users. The next two tests come late, so that the tests above fill
  // the minute of the wall clock that the plots need.
  longTest()(
    'the cluster is followed through the loss of its leader, with plots of its requests',
    async () => {
      const writers = new Writers(cluster.http, { count: 2 });
      await page.shows(/Leader node-\d Healthy 3 of 3/);
      await page.shows(/ put [1-9]/);
      const isDrawn = `[...document.querySelectorAll('.plot canvas')].map((canvas) =>
      new Uint32Array(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.buffer)
        .includes(0xfff7812f)).join()`;
      // The plots of the hour have their first point when a minute has ended.
      await eventually(
        'all plots have a blue line',
        async () => (await browser.evaluate(isDrawn)) === 'true,true,true,true',
        180_000,
      );
      await page.shows(/writes ?[\d.,]+ ?reads ?\d.*commit ?[\d.,]+ ?slowest fsync ?\d/);
      const leader = await cluster.leader();
      const node = cluster.member(leader).node!;
      await cluster.kill(leader);
      await page.shows(
        new RegExp(
          `${node}: consensus does not answer.* Leader (?!${node})node-\\d Healthy 2 of 3`,
        ),
      );
      await page.look('cluster');
      await cluster.startAgain(leader);
      await page.shows('Healthy 3 of 3');
      await page.shows(/node-1 storage [\d.,]+ .B of [\d.,]+ .B \d+ % not known yet/);
      await writers.stop();
    },
  );

  longTest()('the plots of the cluster show a chosen range of time', async () => {
    await page.choose('Period', '5 minutes');
    await page.shows('Cluster: operations per second');
    await page.look('cluster-range');
    await page.choose('Period', 'custom');
    await page.choose('From', '2020-01-01T11:00');
    await page.choose('Until', '2020-01-01T12:00');
    await page.click('Apply');
    await page.shows('The nodes have no metrics for this time range.');
  });

  longTest()('users are made, and each sees what its roles allow', async () => {
    const saveRole = async (role: string, permissions: string): Promise<void> => {
      await page.fill('Role', role);
      await page.fill('All permissions', permissions);
      await page.click('Save role');
      await page.shows(`The role ${role} was created with ${permissions}.`);
      expect(await page.valueOf('All permissions')).toBe('');
    };
    await kv.call('SinkAdd', { name: 'ownerless', destination: 'pull' });
    await kv.put('app:a', 'mine');
    await page.openKey('early');
    await page.fill('Value', 'typed before the first user');
    await page.goTo('Cluster', 'Roles');
    await saveRole('admin', 'kvstore:* cluster:* backup:*');
    await saveRole('reader', 'kvstore:read kvstore:list');
    await page.fill('User', 'ann');
    await page.fill('All roles', 'admin');
    await page.fill('New password', 'wörd for ann');
    await page.click('Save user');
    await page.shows('The user ann was created. From now on, the store needs a login.');
    await page.look('first-user');
    await page.logIn('ann', 'a wrong password');
    await page.shows('UNAUTHENTICATED');
    await page.logIn('ann', 'wörd for ann');
    await page.shows('ann admin password');
    await page.look('roles');
    await page.click('Change password of ann');
    await page.fill('New password', 'new wörd for ann');
    await page.click('Save');
    await page.shows('The password of ann was changed. Log in with the new one.');
    await page.logIn('ann', 'new wörd for ann');
    await page.click('Sinks');
    await page.shows(/ownerless pull all denied .* may not read its keys/);
    await page.look('sinks-denied');
    await page.click('early');
    expect(await page.valueOf('Value')).toBe('typed before the first user');
    await page.click('Save');
    await page.shows('Saved as version 1');

    const admin = new KvClient(gateway, {
      user: { username: 'ann', password: 'new wörd for ann' },
    });
    const shop = { username: 'shop', password: 'word for shop', namespace_prefix: 'app:' };
    await page.goTo('Cluster', 'Roles');
    await manageUsers(page, admin, shop);
    await page.goTo('Data', 'Keys');
    await page.click('Log out');
    await page.logIn(shop.username, shop.password);
    await page.shows('Data REST API GraphQL shop Log out Keys Indexes Series Watch Locks Usage');
    await page.click('app:a');
    expect(await page.valueOf('Value')).toBe('mine');
    expect([await page.has('Save'), await page.has('Delete')]).toEqual([false, false]);
    await admin.call('RoleSet', { role: 'reader', permissions: ['kvstore:*'] });
    await eventually('the page follows the role', () => page.has('Save'));
    await page.openKey('config');
    await page.shows('PERMISSION_DENIED');
    await browser.evaluate(`location.hash = '#keys?key=app:a'`);
    await page.shows('TTL app:a 4 B');

    await admin.put('app:a', 'mine', { tags: { owner: 'shop' } });
    await admin.put('hidden', 'theirs', { tags: { owner: 'shop' } });
    await admin.call('IndexAdd', { name: 'owner', fields: ['tag:owner'] });
    await eventually('the index is built', async () => {
      const { index } = await admin.call('IndexGet', { name: 'owner' });
      return index?.state === 'ready';
    });
    await page.click('Indexes');
    await page.fill('Index', 'owner');
    await page.click('Open');
    await page.shows('1 matching key Name Value Written Size Type TTL app:a mine');
    await page.look('index-limited');

    await admin.call('RoleSet', {
      role: 'reader',
      permissions: ['kvstore:*:app:a*', 'kvstore:*:app:b/*'],
    });
    await page.goTo('Data', 'Keys');
    await page.shows('app:a 1 key folder app:b/ 0 keys folder');
  });
});

/** Creates `shop` with the role `reader`, and changes it in each way. `admin` is the user ann. */
async function manageUsers(
  page: ConsolePage,
  admin: KvClient,
  shop: { readonly password: string; readonly namespace_prefix: string },
): Promise<void> {
  const saveUser = async (username: string): Promise<void> => {
    await page.fill('User', username);
    await page.fill('New password', 'the first password');
    await page.fill('All roles', 'admin');
    await page.fill('Key prefix', shop.namespace_prefix);
    await page.click('Save user');
  };
  await saveUser('shop');
  await page.shows(
    'The user shop was created. Roles: admin. Key prefix: app:. Namespaces: default.',
  );
  for (const label of ['User', 'New password', 'All roles', 'Key prefix']) {
    expect(await page.valueOf(label)).toBe('');
  }
  await saveUser('ann');
  await page.shows('the user ann already exists');
  await page.fill('Role', 'admin');
  await page.fill('All permissions', 'cluster:access');
  await page.click('Save role');
  await page.shows(/the role admin already exists(?!.*the user ann already exists)/);

  await page.click('Edit user shop');
  // This also shows that ann still has her password.
  await admin.call('UserSet', { username: 'shop', watches: 50 });
  await page.fill('All roles', 'no-such-role');
  await page.click('Save');
  await page.shows('"no-such-role", which does not exist');
  await page.look('user-edit');
  await page.fill('All roles', 'reader');
  await page.click('Save');
  await page.shows('The user shop was changed. Roles: reader (was admin).');

  await page.click('Change password of shop');
  await page.fill('New password', shop.password);
  await page.look('user-password');
  await page.click('Save');
  await page.shows('The password of shop was changed.');
  const { users } = await admin.call('UserList', {});
  expect(users?.at(-1)).toMatchObject({ roles: ['reader'], namespace_prefix: 'app:', watches: 50 });

  await page.click('Edit role reader');
  await page.fill('All permissions', 'kvstore:read:app:* kvstore:list');
  await page.click('Save');
  await page.shows(
    'The role reader was changed. Added: kvstore:read:app:*. Removed: kvstore:read.',
  );
  await page.look('roles-changed');
}
