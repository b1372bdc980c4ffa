/** Turns the keys of one prefix into environment variables, or refuses them with the key and the cause. */
import { type Layer, settingsOf } from '@kvstore/client/folders';
import { isLinux } from '@kvstore/system';
import { CommandError } from '../../command-error.ts';
import { variableValueOf } from '../programs/program-values.ts';

export type Variables = Readonly<Record<string, string>>;

/** The Linux limit for `NAME=value`, including the terminating NUL. */
const VARIABLE_BYTES_MAX = isLinux() ? 131_072 : Infinity;

/** Ordinary words for a setting, whose variables decide how any program runs. */
const SYSTEM_VARIABLES: ReadonlySet<string> = new Set(['PATH', 'HOME', 'SHELL', 'PWD', 'IFS']);

export async function variablesOf(layer: Layer): Promise<Variables> {
  const keyByVariable = new Map<string, string>();
  const variables: Record<string, string> = {};
  for (const entry of settingsOf(layer)) {
    const suffix = entry.key.slice(layer.prefix.length);
    const name = variableNameOf(suffix);
    if (SYSTEM_VARIABLES.has(name) && suffix !== name) {
      throw new CommandError(
        `${entry.key} would replace ${name} of the system: rename the key. If that is meant, name it ${layer.prefix}${name}`,
      );
    }
    if (name === '')
      throw new CommandError(`${entry.key} gives no name for a variable: rename or delete the key`);
    const otherKey = keyByVariable.get(name);
    if (otherKey !== undefined) {
      throw new CommandError(`${otherKey} and ${entry.key} would both be the variable ${name}`);
    }
    keyByVariable.set(name, entry.key);
    if (!entry.hasValue) {
      throw new CommandError(`${entry.key} has ${entry.size} bytes, which no variable can hold`);
    }
    const text = await variableValueOf(entry);
    if (text === undefined)
      throw new CommandError(`${entry.key} is binary, and a variable has to be text`);
    // Two bytes go to the `=` and the terminating NUL.
    const [bytes, bytesMax] = [Buffer.byteLength(text), VARIABLE_BYTES_MAX - name.length - 2];
    if (bytes > bytesMax) {
      throw new CommandError(
        `${entry.key} has ${bytes} bytes, and the variable ${name} can hold ${bytesMax}: move the key out of the prefix, and read it with kvstore get`,
      );
    }
    variables[name] = text;
  }
  return variables;
}

export function variableNameOf(suffix: string): string {
  const name = suffix
    .replace(/^[^\p{L}\p{N}_]+/u, '')
    .toUpperCase()
    .replaceAll(/[^A-Z0-9_]/g, '_');
  return /^\d/.test(name) ? `_${name}` : name;
}
