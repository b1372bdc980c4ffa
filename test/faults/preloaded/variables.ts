/** Gives the processes of a node variables of their own, as on separate machines: the setting `variables-NODE`. */
import { readSetting } from './settings.ts';

const { TEST_FAULTS: folder = '', KVSTORE_NODE_ID: node } = process.env;
for (const [name, value] of Object.entries(readSetting(folder, `variables-${node}`) ?? {})) {
  if (value === null) delete process.env[name];
  else process.env[name] = value;
}
