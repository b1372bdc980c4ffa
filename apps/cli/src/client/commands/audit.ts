/**
 * `audit verify`: checks audit files against the audit key, and against the anchors (checkpoints of
 * each record chain) saved in the store.
 *
 * A gateway without an audit key uses the cluster secret. `kvstore recover` replaces that secret
 * and saves the former one next to it, so such files are used as keys too.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Anchor, Verdict } from '@kvstore/audit';
import { type Arguments, FORMER_SECRET_INFIX, UsageError } from '@kvstore/config';
import { DecodeError, decodeLine, plural, systemCodeOf } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { escapeControls, notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import type { Session } from '../session.ts';

/**
 * Limits the memory for a single line. No valid record is this long, so truncation affects only
 * lines that are already invalid.
 */
const LINE_BYTES_MAX = 64 * 1024;

export const auditVerify: ClientCommand = {
  name: 'audit verify',
  mustFinish: true,
  usage: 'FILE…',
  operations: ['AuditAnchors'],
  summary: 'Checks that no record of an audit log was changed, removed or reordered',
  details:
    'Pass the files of all gateways, in any order, as in audit*.log*. The exit code is 1 if any fault is found.',
  options: {
    'audit-key-file': {
      value: 'FILE',
      isRepeatable: true,
      text: 'audit.key_file, or else the cluster secret; repeat for each key; default: KVSTORE_AUDIT_KEY_FILE',
    },
    gateway: {
      value: 'NAME',
      isRepeatable: true,
      text: 'a gateway whose records must be in the files; default: all gateways that have anchors',
    },
    offline: {
      excludes: ['endpoints', 'token-file', 'user', 'timeout'],
      text: 'do not fetch anchors from the store; a truncated log then goes undetected',
    },
  },
  async run(session, given) {
    const keyPaths = keyFilesOf(given);
    const formerSecretPaths = keyPaths
      .flatMap(formerSecretPathsOf)
      .filter((path) => !keyPaths.includes(path));
    const secrets = [...keyPaths, ...formerSecretPaths].map(readSecret);
    for (const path of formerSecretPaths)
      notice(`${path}, the secret from before a recovery, is also used as a key`);
    const { AuditKey, verifyFiles } = await import('@kvstore/audit');
    // Fetch the anchors before reading the files. The files then contain every anchored record,
    // even if a gateway is writing and rotating them.
    const anchors = given.has('offline') ? [] : await fetchAnchors(session);
    const opened: (readonly [string, FileHandle])[] = [];
    try {
      for (const name of new Set(given.words)) {
        opened.push([
          name,
          await open(name).catch((error: unknown) => throwReadError(name, error)),
        ]);
      }
      const files = opened.map(([name, file]) => ({ name, lines: linesOf(name, file) }));
      const keys = secrets.map((secret) => new AuditKey(secret));
      const gateways = given.has('gateway') ? given.all('gateway') : undefined;
      await printVerdict(await verifyFiles(files, keys, anchors, gateways), session);
    } finally {
      await Promise.all(opened.map(([, file]) => file.close()));
    }
  },
};

async function printVerdict(verdict: Verdict, { output }: Session): Promise<void> {
  const { records, chains, faults, notes } = verdict;
  if (output.isJson) await output.printJson(verdict);
  else {
    await output.printRows(chains.map((chain) => ({ ...chain, anchored: chain.anchored ?? 'no' })));
    const lines = [...notes.map((note) => `note: ${note}`), ...faults];
    if (faults.length === 0) lines.push(`${plural(records, 'record is', 'records are')} intact`);
    await output.write(lines.map((line) => `${escapeControls(line)}\n`).join(''));
  }
  const dropped = chains.reduce((sum, chain) => sum + chain.dropped, 0);
  if (dropped > 0) notice(`${dropped} more were dropped by a gateway, because its queue was full`);
  if (faults.length > 0) throw new CommandError('the audit log is not intact', 1, 'NOT_INTACT');
}

function keyFilesOf(given: Arguments): readonly string[] {
  if (given.has('audit-key-file')) return given.all('audit-key-file');
  const keyPath = process.env['KVSTORE_AUDIT_KEY_FILE'];
  if (keyPath) return [keyPath];
  throw new UsageError(
    '--audit-key-file is missing: pass audit.key_file or, if that is not set, the cluster secret, such as data/cluster-secret',
  );
}

/** Returns the former secrets that `kvstore recover` has saved next to a cluster secret. */
function formerSecretPathsOf(path: string): readonly string[] {
  const [folder, prefix] = [dirname(path), `${basename(path)}${FORMER_SECRET_INFIX}`];
  try {
    const names = readdirSync(folder).filter((name) => name.startsWith(prefix));
    return names.map((name) => join(folder, name));
  } catch {
    // The key file may be readable although its folder cannot be listed. Continue without former
    // secrets.
    return [];
  }
}

/** Reads the secret the same way as the gateway. */
function readSecret(path: string): string {
  try {
    const secret = decodeLine(readFileSync(path));
    if (secret !== '') return secret;
  } catch (error) {
    return throwReadError(path, error);
  }
  throw new CommandError(`${path} has no key`);
}

async function fetchAnchors({ kv }: Session): Promise<readonly Anchor[]> {
  const { anchors = [] } = await kv.call('AuditAnchors', {});
  return anchors.map(
    (each) => ({ ...each, started: new Date(each.started ?? 0).getTime() }) as Anchor,
  );
}

/**
 * Yields the lines of a file. Valid records are ASCII, and latin1 keeps every byte as one
 * character, so the bytes are verified exactly as stored.
 */
async function* linesOf(name: string, file: FileHandle): AsyncGenerator<string> {
  let rest = '';
  try {
    for await (const part of file.createReadStream({ encoding: 'latin1', autoClose: false })) {
      // 1f 8b is the magic number of gzip.
      if (rest === '' && (part as string).startsWith('\x1f\x8b')) {
        throw new CommandError(`${name} is compressed: unpack it with gunzip first`);
      }
      const lines = (rest + (part as string)).split('\n');
      rest = (lines.pop() as string).slice(0, LINE_BYTES_MAX);
      yield* lines;
    }
  } catch (error) {
    throwReadError(name, error);
  }
  yield rest;
}

/**
 * Turns a decoding or file system error into a `CommandError` that names the file. Any other error
 * is rethrown unchanged.
 */
function throwReadError(path: string, error: unknown): never {
  if (error instanceof DecodeError) throw new CommandError(`${path}: ${error.message}`);
  const code = error instanceof CommandError ? undefined : systemCodeOf(error);
  throw code === undefined ? error : new CommandError(`cannot read ${path} (${code})`);
}
