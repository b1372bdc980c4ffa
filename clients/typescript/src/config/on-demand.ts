/** What `kv.config` loads at its first use. The rest of the client imports only types from this folder. */
export { openConfig } from './start.ts';
