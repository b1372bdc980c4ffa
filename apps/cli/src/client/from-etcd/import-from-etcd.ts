/**
 * Runs an import from etcd: connects to etcd (the source) and to KVStore (the target), and handles
 * the progress reports and the prompt in the terminal.
 */
import { createInterface } from 'node:readline';
import type { Arguments } from '@kvstore/config';
import type { Output } from '../output.ts';
import { Connection } from './connection.ts';
import { sourceOptions, targetOptions } from './endpoints.ts';
import { EtcdCopy } from './etcd-copy.ts';
import { Migration } from './migration.ts';
import { Report } from './report.ts';

const PROMPT = 'Stop the programs that use etcd, then press Enter';
const NO_INPUT =
  'Standard input is closed. To finish, stop the programs, end this import and run it without --follow';

export async function importFromEtcd(output: Output, given: Arguments): Promise<void> {
  const source = new Connection(await sourceOptions(given));
  const target = new Connection(await targetOptions(given));
  const report = new Report(given.has('progress'));
  try {
    const copy = await EtcdCopy.begin({ source, target }, given.has('drop-history'), report);
    const migration = new Migration(copy, report);
    if (given.has('follow')) await followUntilEnter(migration, report);
    await output.printRows([await migration.handOver()]);
  } finally {
    report.end();
    source.close();
    target.close();
  }
}

async function followUntilEnter(migration: Migration, report: Report): Promise<void> {
  // Consume stdin from the start. Otherwise an Enter pressed during the copy would stay buffered,
  // and would answer the later prompt.
  const lines = createInterface({ input: process.stdin });
  const enterPressed = new AbortController();
  let hasPrompted = false;
  lines.on('line', () => {
    if (hasPrompted) enterPressed.abort();
    else report.printNotice('Enter is ignored until the copy is complete: wait for the prompt');
  });
  process.stdin.once('end', () => {
    if (hasPrompted && !enterPressed.signal.aborted) report.printNotice(NO_INPUT);
  });
  try {
    // `follow` calls back when the copy is complete. It then keeps copying changes until the
    // returned signal aborts and etcd is quiet.
    await migration.follow((state) => {
      hasPrompted = true;
      report.printNotice(`${state}. ${process.stdin.readableEnded ? NO_INPUT : PROMPT}`);
      return enterPressed.signal;
    });
  } finally {
    lines.close();
    process.stdin.destroy();
  }
}
