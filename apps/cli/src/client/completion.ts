/**
 * Shell completion. Each shell gets a script, which asks `kvstore completion words -- WORDS…` for
 * candidates. That command prints no errors, and gives up quickly if the store does not answer, so
 * that typing is not held up.
 */
import { KvClient } from '@kvstore/client';
import { checkPositionals, type Options, UsageError } from '@kvstore/config';
import { escapeControls } from '../terminal.ts';
import type { ClientCommand } from './client-command.ts';
import { listFolder } from './commands/listings.ts';
import { httpFetch } from './http-fetch.ts';
import { securityOf } from './security.ts';
import { SESSION_OPTIONS } from './session.ts';
import { tokenSource } from './store-token.ts';

const HELP = `Usage: kvstore completion bash|zsh|fish

Prints the script that completes commands, options and keys in that shell.
`;

const SCRIPTS: Readonly<Record<string, string>> = {
  // Remove the colon from the word breaks, or bash would split keys that contain one.
  bash: `COMP_WORDBREAKS=\${COMP_WORDBREAKS//:}
_kvstore() {
  local word
  while IFS= read -r word; do
    printf -v word %q "$word"
    COMPREPLY+=("$word")
  done < <(kvstore completion words -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  [[ \${COMPREPLY-} == */ ]] && compopt -o nospace
}
complete -o default -F _kvstore kvstore
`,
  zsh: `#compdef kvstore
_kvstore() {
  local -a found
  found=("\${(@f)$(kvstore completion words -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -z "$found" ]]; then _files; return; fi
  compadd -S '' -- \${(M)found:#*/}
  compadd -- \${found:#*/}
}
compdef _kvstore kvstore
`,
  fish: `function __kvstore_words
  set -l line (commandline -opc) (commandline -ct)
  kvstore completion words -- $line[2..] 2>/dev/null
end
complete -c kvstore -f -a '(__kvstore_words)'
`,
};

export async function completion(
  line: readonly string[],
  names: readonly string[],
  commandOf: (words: readonly string[]) => ClientCommand | undefined,
): Promise<void> {
  const [shell = ''] = line;
  if (shell === 'words') {
    const words = await candidatesFor(line.slice(line[1] === '--' ? 2 : 1), names, commandOf);
    // Drop words with control characters: a shell prints them unescaped, and treats a line break as
    // the end of a word.
    const printable = words.filter((word) => escapeControls(word) === word);
    process.stdout.write(printable.map((word) => `${word}\n`).join(''));
    return;
  }
  if (shell === '--help' || shell === '-h') return void process.stdout.write(HELP);
  const script = Object.hasOwn(SCRIPTS, shell) ? SCRIPTS[shell] : undefined;
  if (script === undefined) throw new UsageError('completion expects bash, zsh or fish');
  checkPositionals('SHELL', line);
  process.stdout.write(script);
}

/**
 * Returns the candidates for the last word of `line`, which is still being typed. `names` lists all
 * commands. A name is one word, or a group and a verb, such as `backup list`.
 *
 * The first case that applies gives the candidates:
 *   1. For the first word: commands and groups.
 *   2. After a group: its verbs. If the group's name is also a command, its verbs are offered only
 *      once the user has typed the beginning of one.
 *   3. For a word that begins with `-`: the command's options.
 *   4. If the command's first argument is a KEY, PREFIX or NAME: keys from the store.
 */
async function candidatesFor(
  line: readonly string[],
  names: readonly string[],
  commandOf: (words: readonly string[]) => ClientCommand | undefined,
): Promise<readonly string[]> {
  const partialWord = line.at(-1) ?? '';
  const previousWords = line.slice(0, -1);
  const matching = (words: readonly string[]): readonly string[] =>
    [...new Set(words)].filter((word) => word.startsWith(partialWord));
  if (previousWords.length === 0) return matching(names.map((name) => name.split(' ')[0] ?? ''));
  const groupCommands = names.filter((name) => name.startsWith(`${previousWords[0]} `));
  const verbs =
    previousWords.length === 1
      ? matching(groupCommands.map((name) => name.split(' ')[1] ?? ''))
      : [];
  if (partialWord !== '' && verbs.length > 0) return verbs;
  const command = commandOf(previousWords);
  if (command === undefined) return verbs;
  const options: Options = { ...command.options, ...SESSION_OPTIONS };
  if (partialWord.startsWith('-')) return matching(Object.keys(options).map((name) => `--${name}`));
  if (!/^\[?(KEY|PREFIX|NAME)/.test(command.usage) || previousWords.includes('--')) return [];
  return keysFor(partialWord, previousWords);
}

const TIMEOUT_MS = 500;
const KEYS_MAX = 200;

/**
 * Lists the keys and subfolders that begin with `prefix`. Connects with the options that are
 * already typed in `line`. Returns no candidates if the request fails.
 */
async function keysFor(prefix: string, line: readonly string[]): Promise<readonly string[]> {
  const optionValue = (option: string): string | undefined => {
    const at = line.lastIndexOf(option);
    return at === -1 ? undefined : line[at + 1];
  };
  const optionOrEnv = (option: string, variable: string): string | undefined =>
    optionValue(option) ?? (process.env[variable] || undefined);
  const endpoints = optionOrEnv('--endpoints', 'KVSTORE_ENDPOINTS') ?? 'http://127.0.0.1:8080';
  const namespace = optionOrEnv('--namespace', 'KVSTORE_NAMESPACE') ?? 'default';
  const token = tokenSource({ text: (name) => optionValue(`--${name}`) });
  try {
    const kv = new KvClient(endpoints.split(','), {
      fetch: httpFetch(await securityOf({ text: (name) => optionValue(`--${name}`) })),
      ...(token && { token }),
      namespace,
      retry: false,
      timeout: TIMEOUT_MS / 1_000,
    });
    return await Array.fromAsync(
      listFolder(kv, { prefix, limit: KEYS_MAX, consistency: 'eventual' }),
    );
  } catch {
    return [];
  }
}
