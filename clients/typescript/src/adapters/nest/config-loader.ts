/**
 * The loader for `@nestjs/config`:
 * `ConfigModule.forRoot({ load: [registerAs('app', configLoader(kv, 'app/', { schema }))] })`.
 */
import { Logger, type OnApplicationShutdown } from '@nestjs/common';
import { setMember } from '../../config/merge.ts';
import type { ConfigOptions } from '../../config/options.ts';
import { messageOf } from '../../coordination/error-message.ts';
import type { KvClient } from '../../kv-client.ts';
import { checkObject, rule } from '../../model/checks.ts';

const checkClient = rule(
  'a KvClient',
  (value) => typeof (value as Partial<KvClient> | undefined)?.config === 'function',
);

/**
 * Returns a factory for the option `load`, with the arguments of `kv.config`. Its object follows the
 * store until the application shuts down. Nest keeps that object only with `registerAs`, and
 * otherwise copies its members once. Errors go to Nest's logger by default.
 */
export function configLoader<Value extends object = Record<string, unknown>>(
  kv: KvClient,
  prefixes: string | readonly string[],
  options: ConfigOptions<Value> = {},
): () => Promise<Value> {
  checkClient(kv, 'the first argument');
  checkObject(options, 'options');
  const { onError = (error) => new Logger('KvConfig').error(messageOf(error)) } = options;
  return async () => {
    const config = await kv.config(prefixes, { ...options, onError });
    // Nest calls the hooks of any provider. This one is not enumerable, as it is no setting.
    const hook: OnApplicationShutdown['onApplicationShutdown'] = () => config.close();
    const members = Object.defineProperty({}, 'onApplicationShutdown', { value: hook });
    config.subscribe((value) => replaceMembers(members, value));
    return members as Value;
  };
}

/** It is synchronous, so no reader sees members of two revisions. */
function replaceMembers(target: object, source: object): void {
  for (const name of Object.keys(target)) Reflect.deleteProperty(target, name);
  for (const [name, value] of Object.entries(source)) setMember(target, name, value);
}
