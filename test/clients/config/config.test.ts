/** `kv.config` and its loader for NestJS, on one real node. */
import { useClients } from '../coordination/clients.ts';
import { testCacheFile } from './cache-file.ts';
import { testNestLoader } from './nest-loader.ts';
import { testValues } from './values.ts';

const clients = useClients();

describe('values', () => testValues(clients));
describe('the cache file', () => testCacheFile(clients));
describe('the loader for NestJS', () => testNestLoader(clients));
