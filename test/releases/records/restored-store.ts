/**
 * A store with the records of feature level 26, by which restored keys keep their versions and times. It was restored from
 * files, and then twice through its log. Only the log has the last restore, because the node is killed.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Member } from '../../support/member.ts';
import { backUp, backups, restore } from './backups.ts';
import { type Answer, answerOf, type Answers, call, senderTo } from './every-record.ts';

const KEYS = ['from-files', 'in-segments', 'in-log'];

/** `build` is the folder of the release's package. Returns what the release answers in `dataDir`. */
export async function recordRestoredStore(build: string, dataDir: string): Promise<Answers> {
  const scratch = join(dataDir, 'scratch');
  const env = { KVSTORE_BACKUP_FOLDER: join(scratch, 'backups') };
  mkdirSync(env.KVSTORE_BACKUP_FOLDER, { recursive: true });

  let node = await Member.start({ dataDir: scratch, build, env });
  for (const body of ['first', 'second', 'third']) {
    for (const key of KEYS) await senderTo(node.rest)('PUT', `keys/${key}`, { body, login: null });
  }
  await backUp(node.rest);
  await node.stop();

  const words = [join(build, 'dist/cli/main.js'), 'restore', '--data-dir', join(dataDir, 'data')];
  execFileSync(process.execPath, words, { env, stdio: 'pipe' });
  // With the backups of two stores in the folder, each restore would have to name one.
  rmSync(env.KVSTORE_BACKUP_FOLDER, { recursive: true });
  mkdirSync(env.KVSTORE_BACKUP_FOLDER);
  node = await Member.start({ dataDir, build, env });
  await backUp(node.rest);
  const { backups: [newest] = [] } = await backups(node.rest);
  // A restore writes only the keys that differ.
  const rollBack = async (key: string): Promise<void> => {
    await senderTo(node.rest)('PUT', `keys/${key}`, { body: 'wrong', login: null });
    await restore(node.rest, { prefix: key, replace: true, backup: newest?.id });
  };
  await rollBack('in-segments');
  await node.stop();

  node = await Member.start({ dataDir, build, env });
  await rollBack('in-log');
  const answers = await readRestoredStore(node.rest);
  await node.kill();
  rmSync(scratch, { recursive: true });
  return answers;
}

export async function readRestoredStore(rest: string): Promise<Answers> {
  const answers: Record<string, Answer> = {};
  for (const path of ['keys', ...KEYS.map((key) => `history/${key}`)]) {
    answers[path] = await answerOf(await call(rest, path, { login: null }), path);
  }
  return answers;
}
