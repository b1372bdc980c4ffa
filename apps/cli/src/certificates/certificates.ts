/**
 * `kvstore certificates`: creates a certificate authority and issues certificates, for processes
 * that are started by another tool.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { Authority, type Subject } from '@kvstore/tls/authority';
import { asksForHelp, type Options, readArguments, UsageError } from '@kvstore/config';
import { keepOutOfGit } from '@kvstore/files';
import { StartError } from '@kvstore/lifecycle';
import { systemCodeOf } from '@kvstore/std';
import { CommandError } from '../command-error.ts';

const HELP = `Usage: kvstore certificates [options] NAME[=HOST,…]…

Creates a certificate authority (ca.crt, ca.key) once, and NAME.crt and NAME.key for each name.

  node-1=10.0.0.1,kv.example   for a process that is reached at these addresses and names
  ann                          for a client; if the store has users, it logs in as ann

Certificates are valid for a year. Later runs renew only those that expire within 30 days or are missing a listed host.

  --to <folder>   output folder (default ./tls)
`;

const AUTHORITY = 'KVStore';
const OPTIONS: Options = { to: { value: 'FOLDER' } };

/** A certificate name is also used as a file name. X.509 limits a common name to 64 characters. */
const NAME = /^\w[\w.@-]{0,63}$/;
const HOST = /^[a-z\d]([a-z\d-]*[a-z\d])?(\.[a-z\d]([a-z\d-]*[a-z\d])?)*$/i;

/** Returns the text to print. Throws `UsageError` before it writes anything, and `CommandError`. */
export function certificates(words: readonly string[]): string {
  if (asksForHelp(words, OPTIONS)) return HELP;
  const given = readArguments(words, OPTIONS);
  const to = given.text('to') ?? 'tls';
  const subjects = parseSubjects(given.words);
  try {
    const authority = Authority.open(to, AUTHORITY);
    keepOutOfGit(to, (name) => isIssuedFile(to, name));
    const files = subjects.map(
      (subject) => authority.ensureCertificate(subject.name, subject).certFile,
    );
    return `${[authority.caFile, ...files].join('\n')}\n`;
  } catch (error) {
    if (error instanceof StartError) throw new CommandError(`${error.message}. ${error.remedy}`);
    const code = systemCodeOf(error);
    if (code === undefined) throw error;
    throw new CommandError(`cannot use ${to} (${code}): choose another folder with --to`);
  }
}

/** Whether the file is a certificate of this command, or its key. */
function isIssuedFile(folder: string, name: string): boolean {
  try {
    const certificate = readFileSync(join(folder, name.replace(/\.key$/, '.crt')));
    return new X509Certificate(certificate).issuer === `CN=${AUTHORITY}`;
  } catch {
    return false;
  }
}

function parseSubjects(words: readonly string[]): readonly Subject[] {
  if (words.length === 0) {
    throw new UsageError('name a certificate, as in `kvstore certificates node-1=10.0.0.1`');
  }
  const subjects = words.map(parseSubject);
  // Compare in lower case, because some file systems ignore case.
  const names = subjects.map(({ name }) => name.toLowerCase());
  if (names.includes('ca')) throw new UsageError('ca is the authority: choose another name');
  const duplicate = names.find((name, index) => names.indexOf(name) !== index);
  if (duplicate === undefined) return subjects;
  throw new UsageError(`${duplicate} is named twice: list its hosts once, separated by commas`);
}

function parseSubject(word: string): Subject {
  const [name = '', ...rest] = word.split('=');
  if (!NAME.test(name)) {
    throw new UsageError(`"${name}" is not a valid name: use up to 64 letters, digits and . _ - @`);
  }
  const hosts = rest.length === 0 ? [] : rest.join('=').split(',');
  const invalidHost = hosts.find((host) => !isHost(host));
  if (invalidHost === undefined) return { name, hosts };
  throw new UsageError(
    `"${invalidHost}" is not a valid host: use a name or an IP address, without a port`,
  );
}

/**
 * Whether the text is a host name or an IP address. An IPv6 address with a zone (`%eth0`) is
 * refused, because a certificate cannot hold the zone.
 */
export function isHost(text: string): boolean {
  return HOST.test(text) || (isIP(text) !== 0 && !text.includes('%'));
}
