/** `kvstore` against a real node, as scripts and people use it. The suites share the node, to keep the run short. */
import { freePort } from '@kvstore/testing';
import { testEnv } from './command-line/env.ts';
import { testEnvWatch } from './command-line/env-watch.ts';
import { testFirstProcess } from './command-line/first-process.ts';
import { testFolders } from './command-line/folders.ts';
import { testImportAndExport } from './command-line/import-export.ts';
import { testKeys } from './command-line/keys.ts';
import { testLock } from './command-line/lock.ts';
import { testChosenNamespace } from './command-line/namespaces.ts';
import { testOutput } from './command-line/output.ts';
import { testQueues } from './command-line/queues.ts';
import { sessionForTests } from './command-line/session.ts';
import { testUsage } from './command-line/usage.ts';
import { testWatch } from './command-line/watch.ts';
import { testWatchBatch } from './command-line/watch-batch.ts';

const session = sessionForTests(await freePort());

describe('keys', () => testKeys(session));
describe('usage', () => testUsage(session));
describe('output', () => testOutput(session));
describe('import and export', () => testImportAndExport(session));
describe('apply, revert and history', () => testFolders(session));
describe('watch', () => testWatch(session));
describe('watch --batch', () => testWatchBatch(session));
describe('env', () => testEnv(session));
describe('env --watch', () => testEnvWatch(session));
describe('a chosen namespace', () => testChosenNamespace(session));
describe('queue', () => testQueues(session));
describe('lock', () => testLock(session));
describe('as process 1', () => testFirstProcess(session));
