import { docs } from './docs.ts';

test('without a page, docs names the folder and lists the pages with their titles', () => {
  expect(docs([])).toMatch(/^The manual is in \/.*\/docs\. /);
  expect(docs([])).toMatch(/^ {2}reference\/command-line +Command line$/m);
});

test.each([
  'command-line',
  'docs/command-line.md',
  'docs/reference/command-line.md',
  'docs/reference/command-line.md#options',
])('docs %s prints the page', (page) => expect(docs([page])).toMatch(/^# Command line\n/));

test.each([
  ['securty', 'the nearest is security'],
  ['build/rests', 'the nearest is rest'],
  ['queues', 'see build/jobs, '],
  ['Memory', 'reference/resources'],
  ['../README', 'the manual has no page'],
  ['security audit', 'audit'],
])('docs %s is refused', (line, message) => {
  expect(() => docs(line.split(' '))).toThrow(message);
});

test.each(['changelog', 'CHANGELOG.md'])('docs %s prints the changelog', (page) => {
  expect(docs([page])).toMatch(/^# Changelog\n/);
});

test.each([
  ['docs/operate/runbook.md#kvstorenoleader', '## KVStoreNoLeader'],
  ['docs/runbook.md#kvstorenoleader', '## KVStoreNoLeader'],
  ['runbook', '## KVStoreNoLeader'],
  ['docs/operate/audit.md', '# Audit'],
  ['build/live-queries', '# Live queries'],
])('the released address %s still leads to its subject', (page, heading) => {
  expect(docs([page])).toContain(heading);
});
