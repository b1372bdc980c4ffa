/**
 * The NestJS module: `KvModule.forRoot({ endpoints: 'http://127.0.0.1:8080' })` lets providers
 * inject a `KvClient`.
 */
import {
  type DynamicModule,
  type FactoryProvider,
  Inject,
  Module,
  type ModuleMetadata,
  type OnApplicationShutdown,
} from '@nestjs/common';
import { KvClient, type KvClientOptions } from '../kv-client.ts';
import {
  checkArray,
  checkBoolean,
  checkFunction,
  checkName,
  checkObject,
  checkOptions,
  type Rules,
} from '../model/checks.ts';
import { KvError } from '../model/errors.ts';

export { configLoader } from './nest/config-loader.ts';
export { KvThrottlerStorage } from './nest/throttler-storage.ts';
export type { KvThrottlerOptions } from './nest/throttler-storage.ts';

export interface KvModuleOptions extends KvClientOptions {
  /** The addresses of one or more gateways. */
  readonly endpoints: string | readonly string[];
}

/** How the client is registered in the Nest application. */
export interface KvPlace {
  /** Names one of several connections, for `@InjectKv(name)`. */
  readonly name?: string;
  /** Whether every module can inject the client without importing this module. Default: true. */
  readonly isGlobal?: boolean;
}

type Factory = FactoryProvider<KvModuleOptions>;

export interface KvModuleAsyncOptions extends KvPlace {
  readonly imports?: ModuleMetadata['imports'];
  /** The injection tokens for the arguments of `useFactory`. */
  readonly inject?: Factory['inject'];
  readonly useFactory: Factory['useFactory'];
}

const ASYNC_RULES: Rules = {
  name: checkName,
  isGlobal: checkBoolean,
  imports: checkArray,
  inject: checkArray,
  useFactory: checkFunction,
};

/** Returns the injection token of a connection: the `KvClient` class itself if it has no name. */
export function kvToken(name?: string): typeof KvClient | string {
  return name === undefined ? KvClient : `KvClient:${name}`;
}

/** Injects a client, as in `@InjectKv('sessions') private readonly sessions: KvClient`. */
export function InjectKv(name?: string): PropertyDecorator & ParameterDecorator {
  return Inject(kvToken(name));
}

/**
 * Provides `KvClient`s. When the application shuts down, their watches are closed and their leases
 * and locks released.
 */
export class KvModule {
  static forRoot({ name, isGlobal, ...options }: KvModuleOptions & KvPlace): DynamicModule {
    return KvModule.forRootAsync({
      ...(name !== undefined && { name }),
      ...(isGlobal !== undefined && { isGlobal }),
      useFactory: () => options,
    });
  }

  static forRootAsync(options: KvModuleAsyncOptions): DynamicModule {
    checkOptions(options, ASYNC_RULES);
    checkFunction(options.useFactory, 'useFactory');
    const { name, isGlobal = true, imports = [], inject = [], useFactory } = options;
    const token = kvToken(name);
    return {
      module: KvModule,
      global: isGlobal,
      imports,
      providers: [
        {
          provide: token,
          inject: [ClientOwner, ...inject],
          useFactory: async (owner: ClientOwner, ...dependencies: unknown[]) => {
            const moduleOptions = await useFactory(...dependencies);
            checkObject(moduleOptions, 'the result of useFactory');
            const { endpoints, ...clientOptions } = moduleOptions;
            owner.client = new KvClient(endpoints, clientOptions);
            return owner.client;
          },
        },
        ClientOwner,
      ],
      exports: [token],
    };
  }
}
// Equivalent to the decorator `@Module({})` on the class.
Module({})(KvModule);

/** Closes the client that the module has made. One that a test provides in its place stays open. */
class ClientOwner implements OnApplicationShutdown {
  client: KvClient | undefined;

  async onApplicationShutdown(): Promise<void> {
    await this.client?.close();
  }
}

/** A health indicator result in the format of Terminus. */
export interface KvHealth {
  readonly status: 'up' | 'down';
  readonly message?: string;
}

/** A health check for `HealthCheckService` of Terminus: `health.check([() => kvHealth(kv)])`. */
export async function kvHealth(kv: KvClient, name = 'kvstore'): Promise<Record<string, KvHealth>> {
  try {
    await readAnyKey(kv);
    return { [name]: { status: 'up' } };
  } catch (thrown) {
    return { [name]: { status: 'down', message: (thrown as Error).message } };
  }
}

/** The key need not exist. A gateway can refuse a read while the store is down, so a refusal is the last resort. */
async function readAnyKey(kv: KvClient): Promise<void> {
  const options = { timeout: '2s' } as const;
  const mayRead = (key: string): Promise<boolean> =>
    kv.get(key, options).then(
      () => true,
      (thrown: unknown) => {
        if (KvError.is(thrown, 'PERMISSION_DENIED')) return false;
        throw thrown;
      },
    );
  if (await mayRead('health')) return;
  const { namespace_prefix: prefix } = await kv.call('WhoAmI', {}, options);
  if (prefix) await mayRead(`${prefix}health`);
}
