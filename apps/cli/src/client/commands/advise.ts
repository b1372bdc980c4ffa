/** `advise` prints each finding as a paragraph, because whole sentences do not fit a table. */
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';

export const advise: ClientCommand = {
  name: 'advise',
  usage: '',
  operations: ['Advice'],
  details: 'This command changes nothing. Run it under the usual load.',
  async run({ kv, output }) {
    const reply = await kv.call('Advice', {});
    if (output.isJson) return output.printJson(reply);
    const { findings = [], unchecked = [] } = reply;
    for (const { rule, node, evidence, option, value, remedy } of findings) {
      await output.write(`${rule}${node ? ` on ${node}` : ''}: ${evidence}\n`);
      await output.write(`  ${option}: ${value}\n  ${remedy}\n`);
    }
    if (findings.length === 0) await output.write('no findings\n');
    for (const gap of unchecked) notice(`warning: not checked: ${gap}`);
  },
};
