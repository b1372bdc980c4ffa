/**
 * Runs test files in a few processes that share their modules. Jest's own runner loads every module again for each
 * file, which took longer than the tests.
 */
import { relative } from 'node:path';
import LightRunner from 'jest-light-runner/child-process';
import { slowestFirst } from '../suites/slowest-first.ts';
import { withSkips } from './skips.mjs';

export default class Runner extends LightRunner {
  runTests(tests, watcher, onStart, onResult, onFailure) {
    const ordered = slowestFirst(tests, ({ context, path }) =>
      relative(context.config.rootDir, path),
    );
    const report = (test, result) => onResult(test, withSkips(result));
    return super.runTests(ordered, watcher, onStart, report, onFailure);
  }
}
