/** `NODE_OPTIONS` for a process whose resolver knows no name, as behind a company's proxy. No name server is asked. */
const PRELOAD = `
import dns from 'node:dns';
import { isIP } from 'node:net';
const unknown = (name) => Object.assign(new Error('getaddrinfo ENOTFOUND ' + name), { code: 'ENOTFOUND' });
const { lookup } = dns;
dns.lookup = (name, ...rest) => isIP(name) ? lookup(name, ...rest) : setImmediate(rest.at(-1), unknown(name));
dns.promises.lookup = (name) => Promise.reject(unknown(name));`;

export const CLOSED_RESOLVER = `--import=data:text/javascript;base64,${btoa(PRELOAD)}`;
