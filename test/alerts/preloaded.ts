/** Every process of a recorded cluster loads it first. Files in the folder `TEST_FAULTS` set its clock off, slow its disk, take its token away, and replace its master key. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const { TEST_FAULTS: folder, KVSTORE_NODE_ID: node } = process.env;

/** Milliseconds; 0 without the file. */
function setting(name: string): number {
  const path = `${folder}/${name}`;
  return fs.existsSync(path) ? Number(fs.readFileSync(path, 'utf8')) : 0;
}

if (setting(`no-token-${node}`) === 1) delete process.env['KVSTORE_AUTH_TOKEN_FILE'];
if (fs.existsSync(`${folder}/key-${node}`)) {
  delete process.env['KVSTORE_ENCRYPTION_VAULT_KEY'];
  process.env['KVSTORE_ENCRYPTION_KEY_FILE'] = `${folder}/key-${node}`;
}

const read = () => ({
  clockMs: setting('clock') + setting(`clock-${node}`),
  diskMs: setting('disk'),
});
let faults = read();
setInterval(() => (faults = read()), 1_000).unref();

const { now } = Date;
Date.now = () => now() + faults.clockMs;

const { write } = fs;
const delayed = (...words: unknown[]): void => {
  const begin = (): void => void Reflect.apply(write, fs, words);
  if (faults.diskMs === 0) begin();
  else setTimeout(begin, faults.diskMs);
};
Object.assign(fs, { write: delayed });
syncBuiltinESMExports();
