/**
 * Finds or unpacks a nats-server, and names it to the workers by a variable. What they start from source loads
 * TypeScript as `load-typescript.mjs` says.
 */
import { join } from 'node:path';
import { findNatsServer, HOW_TO_INSTALL_NATS } from '../../apps/supervisor/src/nats/nats-binary.ts';
import { OFFLINE_AWS } from '../../test/support/offline-aws.ts';

export default function setUp() {
  process.env['KVSTORE_NATS_BIN'] = natsServer() ?? '';
  Object.assign(process.env, OFFLINE_AWS);
  const loader = new URL('../load-typescript.mjs', import.meta.url).href;
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import ${loader}`;
}

function natsServer() {
  const notice = (line) => process.stderr.write(`${line}\n`);
  const cache = join(import.meta.dirname, '../../dist/cache');
  const binary = findNatsServer({ environment: process.env, cache, notice });
  if (binary.kind === 'found') return binary.path;
  notice(`nats-server is missing (${binary.cause}), so the tests that need it are skipped.`);
  notice(`To run them, ${HOW_TO_INSTALL_NATS}.`);
  return undefined;
}
