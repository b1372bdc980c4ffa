/** Shifts the wall clock of this process by the settings `clock` and `clock-NODE`. */
import { readSetting } from './settings.ts';

const REFRESH_MS = 100;

const { TEST_FAULTS: folder = '', KVSTORE_NODE_ID: node } = process.env;
const { now } = Date;
let readAtMs = 0;
let offsetMs = 0;

Date.now = () => {
  const nowMs = now();
  if (nowMs - readAtMs > REFRESH_MS) {
    readAtMs = nowMs;
    offsetMs = (readSetting(folder, 'clock') ?? 0) + (readSetting(folder, `clock-${node}`) ?? 0);
  }
  return nowMs + offsetMs;
};
