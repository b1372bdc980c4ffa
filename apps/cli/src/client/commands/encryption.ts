/**
 * Commands for encryption at rest. The members reseal (re-encrypt their data with the current
 * master key) in the background, so `reseal` polls for the result.
 *
 * The status lists each process (`part` is consensus or storage). A process that did not answer is
 * listed without `plaintext_bytes`, and its master key is unknown.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { sizeText } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Session } from '../session.ts';

const POLL_MS = 500;

async function callEncryption(
  { kv }: Session,
  operation: 'EncryptionStatus' | 'EncryptionReseal',
  request: { readonly discard_unarchived?: true; readonly cancel?: true } = {},
) {
  const { encryption = {} } = await kv.call(operation, request);
  return { processes: [], warnings: [], never_encrypted: [], ...encryption };
}

type Encryption = Awaited<ReturnType<typeof callEncryption>>;

const status: ClientCommand = {
  name: 'encryption status',
  usage: '',
  operations: ['EncryptionStatus'],
  run: async (session) => show(session, await callEncryption(session, 'EncryptionStatus')),
};

const reseal: ClientCommand = {
  name: 'encryption reseal',
  usage: '',
  operations: ['EncryptionReseal'],
  summary: 'Encrypts all stored data with the current master key, and waits for it',
  options: {
    'discard-unarchived': {
      text: 'also removes old log entries that no backup service has archived',
    },
    cancel: { text: 'ends a running reseal; what it has encrypted stays encrypted' },
  },
  async run(session, given) {
    let state = await callEncryption(session, 'EncryptionReseal', {
      ...(given.has('discard-unarchived') && { discard_unarchived: true }),
      ...(given.has('cancel') && { cancel: true }),
    });
    while (state.processes.some(({ resealing }) => resealing)) {
      await sleep(POLL_MS);
      state = await callEncryption(session, 'EncryptionStatus');
    }
    await show(session, state);
    if (given.has('cancel')) return;
    const failed = state.processes.find(({ reseal_error }) => reseal_error !== undefined);
    if (state.complete === true && failed === undefined) return;
    const cause = failed && `${failed.part} ${failed.node}: ${failed.reseal_error}`;
    throw new CommandError(
      `the reseal is incomplete: ${cause ?? 'a member is down or has restarted'}. Keep the previous keys, and run the command again`,
      ExitCode.failed,
      'UNAVAILABLE',
    );
  },
};

export const encryptionCommands: readonly ClientCommand[] = [status, reseal];

async function show({ output }: Session, state: Encryption): Promise<void> {
  if (output.isJson) return output.printJson(state);
  await output.printRows(
    state.processes.map(({ node, part, master_key, plaintext_bytes, encrypted = [], ...more }) => ({
      node,
      part,
      master_key: master_key ?? (plaintext_bytes === undefined ? 'unknown' : 'none'),
      plain_text: plaintext_bytes === undefined ? '' : sizeText(plaintext_bytes),
      encrypted: encrypted
        .map((each) => `${sizeText(each.bytes ?? 0)} with ${each.master_key}`)
        .join(', '),
      reseal: more.resealing === true ? 'running' : more.reseal_error,
    })),
  );
  const neverEncryptedLines = state.never_encrypted.map((what) => `  ${what}\n`).join('');
  await output.write(
    `\n${verdictOf(state)}\n${neverEncryptedLines && `Never encrypted:\n${neverEncryptedLines}`}`,
  );
  for (const warning of state.warnings) notice(warning);
}

function verdictOf({ enabled, complete, processes }: Encryption): string {
  if (enabled !== true) return 'Encryption at rest is off.';
  const answered = processes.filter(({ plaintext_bytes }) => plaintext_bytes !== undefined);
  if (answered.some(({ master_key }) => master_key === undefined)) {
    return 'A member has no master key, and stores data in plain text: restart it with the key, then run `kvstore encryption reseal`.';
  }
  if (new Set(answered.map(({ master_key }) => master_key)).size > 1) {
    return 'The members have different master keys: restart them with the same key, list the other keys in encryption.previous, then run `kvstore encryption reseal`.';
  }
  if (complete === true) return 'All data is encrypted with the current master key.';
  if (processes.some(({ resealing }) => resealing)) return 'A reseal is running.';
  const needsReseal = answered.some(
    ({ master_key, plaintext_bytes = 0, encrypted = [] }) =>
      plaintext_bytes > 0 || encrypted.some((each) => each.master_key !== master_key),
  );
  return needsReseal
    ? 'Some data may be plain text or need a previous key: run `kvstore encryption reseal`.'
    : 'A master key or a member is unavailable: `kvstore status` says what to do.';
}
