/**
 * Modules that every process of a cluster under test loads before its own program. So the product needs no option for what only
 * a test does to one of its processes.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../../support/node-process.ts';

/** The environment of a cluster whose processes load this module, with what it reads from `PRELOADED`. */
export function preloaded(module: string, given: object = {}): Readonly<Record<string, string>> {
  const url = pathToFileURL(join(root, 'test/chaos/preloaded', module)).href;
  return { NODE_OPTIONS: `--import=${url}`, PRELOADED: JSON.stringify(given) };
}
