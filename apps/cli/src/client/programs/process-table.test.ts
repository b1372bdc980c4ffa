import { existsSync } from 'node:fs';
import { processTable, tableOfPs } from './process-table.ts';

(existsSync('/bin/ps') ? test : test.skip)('/proc and /bin/ps agree on this process', () => {
  const [own, ofPs] = [processTable(), tableOfPs()].map((table) =>
    table.find(({ pid }) => pid === process.pid),
  );
  expect(own).toMatchObject({ parent: process.ppid, group: ofPs?.group });
  expect(ofPs).toMatchObject({ parent: process.ppid, start: expect.stringMatching(/\d:\d/) });
});
