/**
 * Decides whether a socket of our own reaches what `fetch` would reach. A program can redirect or
 * observe `fetch` in several ways, and each of them must keep its effect.
 *
 * Invariant: whatever these checks do not recognize counts as changed. So a new version of Node.js
 * can make calls slower, but cannot make them bypass a proxy.
 */
import { builtin, hasBuiltinModules } from './node.ts';

/**
 * Where undici keeps the global dispatcher, for each version of its interface, newest first. Node's
 * proxy variables set it too.
 */
const DISPATCHER_KEYS = [3, 2, 1].map((version) =>
  Symbol.for(`undici.globalDispatcher.${version}`),
);

/** Tracers and error reporters subscribe to these diagnostics channels. */
const CHANNEL_NAMES = [
  'undici:request:create',
  'undici:client:sendHeaders',
  'undici:request:bodySent',
  'undici:request:headers',
  'undici:request:trailers',
  'undici:request:error',
];

const verdicts = new WeakMap<object, boolean>();
let channels: readonly { readonly hasSubscribers: boolean }[] | undefined;

/**
 * Whether this is the `fetch` of Node.js itself. In the sandbox of Jest it is a function of another
 * realm, whose dispatcher cannot be seen from here.
 */
export function isBuiltinFetch(fetch: object): boolean {
  const isOfThisRealm = Object.getPrototypeOf(fetch) === Function.prototype;
  if (!hasBuiltinModules() || !isOfThisRealm) return false;
  return Function.prototype.toString.call(fetch).includes("require('internal/deps/undici/undici')");
}

/** Asked for each request, because `fetch` also looks up its dispatcher each time. */
export function isDefaultRoute(): boolean {
  channels ??= CHANNEL_NAMES.map((name) => builtin('diagnostics_channel').channel(name));
  if (channels.some((channel) => channel.hasSubscribers)) return false;
  let hasNewer = false;
  for (const key of DISPATCHER_KEYS) {
    const dispatcher = (globalThis as Readonly<Record<symbol, object | undefined>>)[key];
    if (dispatcher === undefined) continue;
    const standsForNewer = hasNewer && dispatcher.constructor.name === 'Dispatcher1Wrapper';
    if (!standsForNewer && !isDefaultAgent(dispatcher)) return false;
    hasNewer = true;
  }
  return true;
}

function isDefaultAgent(dispatcher: object): boolean {
  let verdict = verdicts.get(dispatcher);
  if (verdict === undefined) {
    verdict = isPlainAgent(dispatcher) && hasDefaultOptions(dispatcher);
    verdicts.set(dispatcher, verdict);
  }
  return verdict && !Object.hasOwn(dispatcher, 'dispatch');
}

/** `compose` returns a proxy of its agent. */
function isPlainAgent(dispatcher: object): boolean {
  if (builtin('util').types.isProxy(dispatcher)) return false;
  const { constructor } = dispatcher;
  const parent = Object.getPrototypeOf(constructor) as { readonly name?: string };
  return constructor.name === 'Agent' && parent.name === 'DispatcherBase';
}

function hasDefaultOptions(agent: object): boolean {
  const member = (name: string): unknown => {
    const key = Object.getOwnPropertySymbols(agent).find((each) => each.description === name);
    return key && (agent as Readonly<Record<symbol, unknown>>)[key];
  };
  const options = member('options');
  const factory = member('factory');
  if (typeof factory !== 'function' || factory.name !== 'defaultFactory') return false;
  if (typeof options !== 'object' || options === null) return false;
  return Object.entries(options).every(
    ([name, value]) => value === undefined || (name === 'maxOrigins' && value === Infinity),
  );
}
