/** Runs a command, and adds up V8's counts of all its processes and threads. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { mergeScriptCovs } from '@bcoe/v8-coverage';
import { ROOT } from '../suites/suites.ts';

/** Each thread writes megabytes, so the files are collected while the command runs. */
const COLLECT_INTERVAL_MS = 5_000;
const FLUSHER = JSON.stringify(join(import.meta.dirname, 'flusher.cjs'));
const ROOT_URL = pathToFileURL(join(ROOT, '/')).href;

export interface Recording {
  readonly exitCode: number;
  /** The scripts of this checkout that were loaded. */
  readonly scripts: readonly Profiler.ScriptCoverage[];
}

export async function record(program: string, args: readonly string[]): Promise<Recording> {
  // `IS_COVERAGE_RUN` recognizes the folder by its name.
  const folder = mkdtempSync(join(tmpdir(), 'kvstore-coverage-'));
  const env = {
    ...process.env,
    NODE_V8_COVERAGE: folder,
    NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require ${FLUSHER}`,
  };
  const scripts = new Map<string, Profiler.ScriptCoverage>();
  const timer = setInterval(() => collect(folder, scripts), COLLECT_INTERVAL_MS);
  // Ctrl-C reaches the command too. What it has covered until then is still reported.
  const outliveInterrupt = () => undefined;
  process.once('SIGINT', outliveInterrupt);
  try {
    const child = spawn(program, args, { env, stdio: 'inherit' });
    const [exitCode] = (await once(child, 'exit')) as [number | null];
    collect(folder, scripts);
    return { exitCode: exitCode ?? 1, scripts: [...scripts.values()] };
  } finally {
    process.off('SIGINT', outliveInterrupt);
    clearInterval(timer);
    rmSync(folder, { recursive: true, maxRetries: 3 });
  }
}

function collect(folder: string, scripts: Map<string, Profiler.ScriptCoverage>): void {
  for (const name of globSync('*.json', { cwd: folder })) {
    const counts = readIfComplete(join(folder, name));
    if (counts === undefined) continue;
    rmSync(join(folder, name));
    for (const script of counts.result) {
      const { url } = script;
      if (!url.startsWith(ROOT_URL) || url.includes('/node_modules/')) continue;
      const earlier = scripts.get(url);
      scripts.set(url, (earlier && mergeScriptCovs([earlier, script])) ?? script);
    }
  }
}

/** A file is incomplete while its thread writes it. */
function readIfComplete(file: string): Profiler.TakePreciseCoverageReturnType | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Profiler.TakePreciseCoverageReturnType;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
