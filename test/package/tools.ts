/**
 * The tools that a developer installs along with the package to compile, run and test the examples
 * of the docs.
 */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../support/member.ts';

/** Resolves with the standard output. */
export type Run = (cwd: string, ...line: readonly [string, ...string[]]) => Promise<string>;

/** The tools are not devDependencies, because `npm ci` and every install from git would fetch them. */
const FETCHED = ['vitest@5.1.2', 'vite@8.4.6', 'express@5.3.0', '@nestjs/config@12.1.1'];
const LINKED = [
  'jest',
  'zod',
  '@opentelemetry/api',
  'keyv',
  'unstorage',
  'express-session',
  'graphql-ws',
  '@nestjs/common',
  '@nestjs/core',
  '@nestjs/microservices',
  '@nestjs/schedule',
  '@nestjs/testing',
  '@nestjs/throttler',
  'rxjs',
  '@types/node',
  '@types/jest',
  '@types/express',
  '@types/express-session',
];

export async function installTools(folder: string, run: Run): Promise<void> {
  writeFileSync(join(folder, 'package.json'), '{}');
  const flags = ['--silent', '--ignore-scripts', '--legacy-peer-deps', '--prefer-offline'];
  await run(folder, 'npm', 'install', '--no-audit', ...flags, ...FETCHED);
  for (const name of LINKED) {
    const link = join(folder, 'node_modules', name);
    rmSync(link, { recursive: true, force: true });
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, 'node_modules', name), link);
  }
}
