/** `npm run verify`: builds, and runs the long suites that the arguments name. */
import { spawnSync } from 'node:child_process';
import { CI_SELECTIONS } from './ci.ts';
import { groups, longSuites, longSuitesNamed, ROOT, SHARE_NAMES } from './suites.ts';

const USAGE = `npm run verify -- [GROUP | PART OF A PATH]… [--list] [FLAGS OF JEST]

Groups: ${groups().join(', ')}.
\`ci\` and \`ci-compose\` are what CI always runs.
\`share-1\` to \`share-10\` divide the other suites, and CI adds one of them: \`ci-share\`.
These names run each suite in one layout, and at its size for CI.
Without a name, all long suites run, which takes hours.
--list prints the suites, and runs nothing.
`;

const OF_CI = [...CI_SELECTIONS.keys(), 'ci-share', ...SHARE_NAMES];

function verify(args: readonly string[]): number {
  if (args.includes('--help')) {
    process.stdout.write(USAGE);
    return 0;
  }
  const words = args.filter((word) => word !== '--list');
  const firstFlag = words.findIndex((word) => word.startsWith('-'));
  const names = firstFlag === -1 ? words : words.slice(0, firstFlag);
  const flags = words.slice(names.length);

  const unknown = names.find((name) => longSuitesNamed(name).length === 0);
  if (unknown !== undefined) return refuse(`"${unknown}" names no group and no long suite.`);
  if (names.length === 0 && flags.some((word) => !word.startsWith('-'))) {
    return refuse(
      'Put groups and paths before the flags. To run all suites, write a flag as --name=value.',
    );
  }
  const files = names.length === 0 ? longSuites() : [...new Set(names.flatMap(longSuitesNamed))];
  if (args.includes('--list')) {
    process.stdout.write(`${files.join('\n')}\n`);
    return 0;
  }
  if (names.length > 0 && names.every((name) => OF_CI.includes(name))) process.env['KV_CI'] = '1';
  process.env['KV_SUITES'] = 'long';
  return (
    npmRun('bundle') || npmRun('build') || npmRun('jest', '--runTestsByPath', ...files, ...flags)
  );
}

function refuse(cause: string): number {
  process.stderr.write(`${cause}\n\n${USAGE}`);
  return 2;
}

function npmRun(script: string, ...args: readonly string[]): number {
  const { status, error } = spawnSync('npm', ['run', '-s', script, '--', ...args], {
    cwd: ROOT,
    stdio: 'inherit',
  });
  if (error !== undefined) throw error;
  return status ?? 1;
}

process.exitCode = verify(process.argv.slice(2));
