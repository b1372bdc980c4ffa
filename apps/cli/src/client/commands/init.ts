/** `init`: says in a sentence whether it has founded a store. */
import type { ClientCommand } from '../client-command.ts';

export const init: ClientCommand = {
  name: 'init',
  usage: '',
  operations: ['Init'],
  async run({ kv, output }) {
    const { founded = false } = await kv.call('Init', {});
    if (output.isJson) return output.json({ founded });
    await output.write(
      founded ? 'a new store is founded\n' : 'a store exists already: nothing was changed\n',
    );
  },
};
