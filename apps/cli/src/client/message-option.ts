/** The option `--message` of the commands that write keys. */
import { type Arguments, type Options, UsageError } from '@kvstore/config';

const BYTES_MAX = 1_024;

export const MESSAGE_OPTION: Options = {
  message: {
    value: 'TEXT',
    short: 'm',
    text: 'the reason for the write, which history shows; up to 1 KiB',
  },
};

/** As an option of the client's writes, or as a field of a request. */
export function messageOf(given: Arguments): { readonly message?: string } {
  const message = given.text('message');
  if (message === undefined) return {};
  const bytes = Buffer.byteLength(message);
  if (bytes <= BYTES_MAX) return { message };
  throw new UsageError(`--message has ${bytes} bytes: shorten it to ${BYTES_MAX}`);
}
