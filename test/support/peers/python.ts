/**
 * Finds a Python with the modules that a test needs: the one in `PYTHON`, or else the one on
 * `PATH`, or the system's.
 */
import { spawnSync } from 'node:child_process';

const NAMES = [process.env['PYTHON'], 'python3', '/usr/bin/python3'];

/** Returns undefined if no Python can import all of the modules. */
export function pythonWith(...modules: readonly string[]): string | undefined {
  const code = `import ${modules.join(', ')}`;
  return NAMES.find((name) => name && spawnSync(name, ['-c', code]).status === 0);
}
