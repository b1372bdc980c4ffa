/** The option `--message` of the commands that write keys. */
import type { Arguments, Options } from '@kvstore/config';

export const MESSAGE_OPTION: Options = {
  message: { value: 'TEXT', text: 'the reason for the write, which history shows; up to 1 KiB' },
};

/** As an option of the client's writes, or as a field of a request. */
export function messageOf(given: Arguments): { readonly message?: string } {
  const message = given.text('message');
  return message === undefined ? {} : { message };
}
