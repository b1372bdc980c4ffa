/** The command line of `kvstore recover`. */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { RecoverOptions } from './recover-options.ts';

export const HELP = `Usage: kvstore recover --data-dir DIR [--yes]

For a cluster that has lost most of its nodes for ever. Makes a new cluster of one node from the data of one that is left.
Without --yes it only says what that data has, and what may be missing. The old data is kept.

  --data-dir <folder>   the data_dir of the node: has a folder like node-1 or standalone (default ./data)
  --from <folder>       which one, if there are several
  --without-log         uses only what storage has, if the log is damaged
  --member              for kvstore consensus and storage, in place of kvstore start
  --yes                 makes the new cluster
`;

export type Asked = (RecoverOptions & { readonly isHelp: boolean }) | { readonly wrong: string };

export function readArguments(words: readonly string[], env: NodeJS.ProcessEnv): Asked {
  try {
    const { values, tokens } = parseArgs({
      tokens: true,
      args: [...words],
      options: {
        'data-dir': { type: 'string' },
        from: { type: 'string' },
        'without-log': { type: 'boolean', default: false },
        member: { type: 'boolean', default: false },
        yes: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
    for (const token of tokens) {
      if (token.kind !== 'option' || token.value === undefined) continue;
      if (token.value === '') return { wrong: `${token.rawName} needs a folder` };
      if (token.value !== values[token.name]) {
        return { wrong: `${token.rawName} is given twice, with different values` };
      }
    }
    const dataDir = values['data-dir'] ?? (env['KVSTORE_DATA_DIR'] || 'data');
    return {
      dataDir: resolve(dataDir),
      from: values.from,
      withoutLog: values['without-log'],
      isMember: values.member,
      isMeant: values.yes,
      isHelp: values.help,
    };
  } catch (error) {
    // Why only the first sentence: the rest is about the syntax of Node.js.
    const [what = ''] = (error as Error).message.split('. ');
    return { wrong: what };
  }
}
