/** The package as a user installs it. All suites share one installation until `npm run bundle` builds something else. */
import { execFile } from 'node:child_process';
import { createHash, hash } from 'node:crypto';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type MemberOptions, Member, root } from './member.ts';
import { OFFLINE_AWS } from './offline-aws.ts';
import type { CommandResult } from './program.ts';

export interface InstalledPackage {
  /** The program `kvstore`. */
  readonly kvstore: string;
  /** The script of `kvstore cluster`, for the option `main` of `Cluster`. */
  readonly supervisor: string;
}

const COMMAND_MS_MAX = 120_000;
const run = promisify(execFile);
let installed: Promise<InstalledPackage> | undefined;

export function installedPackage(): Promise<InstalledPackage> {
  installed ??= findOrInstall();
  return installed;
}

/** Runs `kvstore start` of the installed package, unless `options` names another program. */
export async function startInstalled(options: MemberOptions): Promise<Member> {
  return Member.start({ program: [(await installedPackage()).kvstore, 'start'], ...options });
}

/** Runs the installed `kvstore`. The output has both stdout and stderr. */
export async function runInstalled(
  words: readonly string[],
  variables: Readonly<Record<string, string>> = {},
): Promise<CommandResult> {
  const { kvstore } = await installedPackage();
  const env = { PATH: process.env['PATH'], ...OFFLINE_AWS, ...variables };
  return new Promise((resolve) => {
    const child = execFile(kvstore, words, { env, timeout: COMMAND_MS_MAX }, (_, stdout, stderr) =>
      resolve({ code: child.exitCode, output: stdout + stderr }),
    );
  });
}

async function findOrInstall(): Promise<InstalledPackage> {
  // Installs outside the checkout, whose node_modules would supply what the package lacks.
  const folder = join(tmpdir(), `kvstore-installed-${hash('sha256', root).slice(0, 8)}`);
  const build = hashOfBuild();
  const project = join(folder, build);
  if (!existsSync(project)) {
    await mkdir(folder, { recursive: true });
    const outdated = (await readdir(folder)).filter((name) => !name.startsWith(build));
    for (const name of outdated) await rm(join(folder, name), { recursive: true, force: true });
    await install(project);
  }
  return {
    kvstore: join(project, 'node_modules/.bin/kvstore'),
    supervisor: join(project, 'node_modules/kvstore/dist/package/dist/supervisor/main.js'),
  };
}

async function install(project: string): Promise<void> {
  const draft = await mkdtemp(`${project}-`);
  try {
    // The shell `true` skips `prepare`, which would compile the client library. These suites need only the program.
    const pack = ['pack', '--silent', '--script-shell=true', '--pack-destination', draft];
    const { stdout } = await run('npm', pack, { cwd: root });
    await writeFile(join(draft, 'package.json'), '{}');
    await run('npm', ['install', '--silent', '--no-audit', `./${stdout.trim()}`], { cwd: draft });
    await rename(draft, project);
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    // Another worker may have installed the same build meanwhile.
    if (!existsSync(project)) throw error;
  }
}

function hashOfBuild(): string {
  const sum = createHash('sha256');
  const files = globSync(['dist/package/dist/**/*.{js,html}', 'scripts/kvstore.bin'], {
    cwd: root,
  });
  for (const file of files.toSorted()) sum.update(readFileSync(join(root, file)));
  return sum.digest('hex').slice(0, 16);
}
