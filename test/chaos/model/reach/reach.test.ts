/** The quick half of the check. `model.verify.test.ts` sees whether the seeds really use each name. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { recordCalls } from './client-methods.ts';
import { ALL_NAMES, EXEMPTIONS, isExempt, memberOf, unusedNames } from './reach.ts';
import { fieldPathsOf } from './request-fields.ts';

test('the model names each method of the client and each field of a request, or has an exemption', () => {
  const files = globSync(join(import.meta.dirname, '../{actions,callers,wires}/**/*.ts'));
  const code = files
    .filter((file) => !file.endsWith('catalogue.ts'))
    .map((file) => readFileSync(file, 'utf8').replaceAll(/\/\*\*[^]*?\*\/|\/\/ .*/g, ''));
  const words = new Set(code.join().match(/\w+/g));

  expect(ALL_NAMES.filter((name) => !isExempt(name) && !words.has(memberOf(name)))).toEqual([]);
});

test('each exemption is for a method or a field that exists', () => {
  const known = new Set([...ALL_NAMES, ...ALL_NAMES.map(memberOf)]);

  expect(Object.keys(EXEMPTIONS).filter((name) => !known.has(name))).toEqual([]);
});

test('a method counts once it is called, and a field once a request sets it', async () => {
  await using kv = new KvClient('http://127.0.0.1:1');
  const methods = new Set<string>();
  const stopRecording = recordCalls(methods);
  try {
    kv.atomic().get('a');
  } finally {
    stopRecording();
  }
  const request = { success: [{ key: 'a', lease: 7, keep_ttl: false }], failure: [] };

  const unused = unusedNames(methods, fieldPathsOf('Transaction', request));

  expect(
    unusedNames(new Set(), [])
      .filter((name) => !unused.includes(name))
      .toSorted(),
  ).toEqual([
    'Atomic.get',
    'KvClient.atomic',
    'TransactionOperation.key',
    'TransactionOperation.lease',
    'TransactionRequest.success',
  ]);
});
