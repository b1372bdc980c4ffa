/** Delays each asynchronous write of this process by the setting `slow-disk`. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { readSetting } from './settings.ts';

const REFRESH_MS = 1_000;

const { TEST_FAULTS: folder = '' } = process.env;
const read = (): number => readSetting(folder, 'slow-disk') ?? 0;
let delayMs = read();
setInterval(() => (delayMs = read()), REFRESH_MS).unref();

const { write } = fs;
const delayed = (...args: unknown[]): void => {
  const begin = (): void => void Reflect.apply(write, fs, args);
  if (delayMs === 0) begin();
  else setTimeout(begin, delayMs);
};
Object.assign(fs, { write: delayed });
syncBuiltinESMExports();
