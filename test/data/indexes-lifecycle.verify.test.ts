/**
 * Compares real nodes with a model of array indexes and case-insensitive indexes. The model
 * predicts the outcome of each write and query, through a crash, each kind of restore, and switches
 * between two regions.
 */
import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { indexRange, KvClient, type KvError } from '@kvstore/client';
import { type Dice, eventually, forSeeds } from '@kvstore/testing';
import { kvstore } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { startRegions } from '../support/clusters/regions.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const NAMES = ['mails', 'labels'] as const;
type Name = (typeof NAMES)[number];
type User = Readonly<Record<Name, readonly string[]>>;

const directory = directoryForEachTest();

class Model {
  users = new Map<string, User>();
  refusals = 0;
  readonly #dice: Dice;

  constructor(dice: Dice) {
    this.#dice = dice;
  }

  /** Compares the store with the model, before and after random writes. */
  async exercise(url: string): Promise<void> {
    const kv = new KvClient(url, { timeout: '60s' });
    const isBuilt = async () =>
      (await kv.call('IndexList', {})).indexes?.every(({ state }) => state === 'ready') === true;
    await eventually('the indexes are built', isBuilt, 60_000);
    for (const name of NAMES) await this.#check(kv, name);
    for (let n = 0; n < 120; n++) await this.#write(kv);
    for (const name of NAMES) await this.#check(kv, name);
    await kv.close();
  }

  #word(name: Name): string {
    return `${this.#dice.pick(['öl', 'ÖL', 'Öl', 'Я', 'я'])}${this.#dice.below(name === 'mails' ? 400 : 9)}`;
  }

  async #write(kv: KvClient): Promise<void> {
    const dice = this.#dice;
    const key = `u/${dice.below(150)}`;
    if (dice.oneIn(8)) {
      await kv.delete(key);
      this.users.delete(key);
      return;
    }
    const kept = this.users.get(key)?.mails.filter(() => dice.oneIn(2)) ?? [];
    const user = {
      mails: [
        ...kept.map((mail) => mail.toUpperCase()),
        ...dice.list(4, () => this.#word('mails')),
      ],
      labels: dice.oneIn(6) ? [] : dice.list(8, () => this.#word('labels')),
      // A large value has a reverse row.
      padding: ' '.repeat(dice.pick([0, 0, 3_000])),
    };
    const mails = new Set(user.mails.map((mail) => mail.toLowerCase()));
    const isTaken = this.#rows('mails').some((row) => row.key !== key && mails.has(row.term));
    const outcome = await kv.put(key, user).then(
      () => 'written',
      ({ code, index }: KvError) => `${code} ${index}`,
    );
    expect(outcome).toBe(isTaken ? 'UNIQUE_VIOLATION mails' : 'written');
    if (isTaken) this.refusals += 1;
    else this.users.set(key, user);
  }

  #rows(name: Name) {
    return [...this.users]
      .flatMap(([key, user]) => user[name].map((word) => ({ key, term: word.toLowerCase() })))
      .toSorted((a, b) => (`${a.term} ${a.key}` < `${b.term} ${b.key}` ? -1 : 1));
  }

  async #check(kv: KvClient, name: Name): Promise<void> {
    const rows = this.#rows(name);
    const keys = new Set(rows.map(({ key }) => key)).size;
    expect((await kv.call('IndexGet', { name })).index).toMatchObject({
      fields: [`each:nocase:/${name}`],
      keys,
      left_out_keys: this.users.size - keys,
    });
    const word = this.#word(name);
    for (const [match, matching] of [
      [indexRange(), rows],
      [{ eq: word }, rows.filter(({ term }) => term === word.toLowerCase())],
      [indexRange({ from: word }), rows.filter(({ term }) => term >= word.toLowerCase())],
    ] as const) {
      for (const prefix of ['', 'u/1']) {
        const reverse = this.#dice.oneIn(2);
        const ordered = (reverse ? matching.toReversed() : matching).map(({ key }) => key);
        const expected = [...new Set(ordered)].filter((key) => key.startsWith(prefix));
        const found = await Array.fromAsync(
          kv.find(name, match, { prefix, reverse }),
          ({ key }) => key,
        );
        expect(found).toEqual(expected);
        expect(await kv.countMatches(name, match, { prefix })).toBe(expected.length);
      }
    }
  }
}

async function run(url: string, command: string, ...words: readonly string[]): Promise<string> {
  const result = await kvstore(url, ...command.split(' '), ...words);
  if (result.code !== 0) throw new Error(`${command}: ${result.output}`);
  return result.output;
}

test('array indexes and case-insensitive indexes agree with a model through restores and switches', async () => {
  await forSeeds(1, async (dice) => {
    const base = mkdtempSync(join(directory.path, 'seed-'));
    const folder = (name: string): string => {
      mkdirSync(join(base, name), { recursive: true });
      return join(base, name);
    };
    const env = { KVSTORE_BACKUP_FOLDER: folder('backups') };
    const [east, west] = await startRegions(base, [{ env }, {}]);
    const model = new Model(dice);
    await run(east.url, 'index add mails --prefix u/ --field each:nocase:/mails --unique');
    await run(east.url, 'index add labels --prefix u/ --field each:nocase:/labels');
    await model.exercise(east.url);
    const { id } = JSON.parse(await run(east.url, 'backup now -o json')) as { id: string };
    const backedUp = [...model.users];

    await east.kill();
    await east.start();
    await model.exercise(east.url);

    await run(east.url, `backup restore --backup ${id} --replace --all`);
    model.users = new Map(backedUp);
    await model.exercise(east.url);

    for (const [primary, standby] of [
      [east, west],
      [west, east],
    ] as const) {
      await run(standby.url, 'mirror follow --wait');
      await model.exercise(primary.url);
      await run(standby.url, 'mirror promote --timeout 60s');
      await model.exercise(standby.url);
    }
    await Promise.all([east.kill(), west.kill()]);

    await run(
      '',
      `restore --backup ${id}`,
      '--data-dir',
      join(folder('files'), 'data'),
      '--backup-folder',
      folder('backups'),
    );
    const fromFiles = await Member.start({
      dataDir: folder('files'),
      env: { KVSTORE_BACKUP_TYPE: 'none' },
    });
    const rebuilt = await Member.start({ dataDir: folder('empty'), env });
    await run(rebuilt.rest, `backup restore --backup ${id}`);
    for (const node of [fromFiles, rebuilt]) {
      model.users = new Map(backedUp);
      await model.exercise(node.rest);
      await node.stop();
    }
    expect(model.refusals).toBeGreaterThan(0);
  });
}, 400_000);
