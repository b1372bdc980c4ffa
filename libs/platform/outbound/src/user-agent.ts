/** The `User-Agent` of outgoing requests. Some firewalls refuse a request without one. */
import { readFileSync } from 'node:fs';

const manifest = readFileSync(new URL('../package.json', import.meta.url), 'utf8');

export const USER_AGENT = `kvstore/${(JSON.parse(manifest) as { version: string }).version}`;
