/**
 * The backup service as a process, or as a thread of a node. Loaded by `main.ts` after the compile cache is on, so that the
 * large imports use it.
 */
import { flushCompileCache } from 'node:module';
import { isMainThread } from 'node:worker_threads';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { runMain } from '@kvstore/lifecycle';
import { runService } from '@kvstore/process';
import { serveInThread } from './serve-in-thread.ts';
import { startBackup } from './start-backup.ts';

if (isMainThread) await runService(FEATURE_OPTIONS, 'backup', /* parts */ [], startBackup);
else await runMain(serveInThread);
flushCompileCache();
