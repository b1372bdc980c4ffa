/**
 * `node upload-program.ts ADDRESS COUNT BYTES`: writes COUNT values of BYTES bytes concurrently,
 * and exits with 0 if all were acknowledged.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';

const [address = '', count = '', bytes = ''] = process.argv.slice(2);
/**
 * All values are views of this buffer. Generating each value, and the copies that `fetch` makes,
 * would take a core away from the measured system.
 */
const pool = randomBytes(Number(bytes) + Number(count));

async function upload(number: number): Promise<void> {
  const url = `${address}/api/v1/keys/upload-${number}?timeout=60s`;
  const value = pool.subarray(number, number + Number(bytes));
  const sent = request(url, { method: 'PUT' }).end(value);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const said = await text(response);
  if (response.statusCode !== 201) throw new Error(`${url}: ${response.statusCode} ${said}`);
}

await Promise.all(Array.from({ length: Number(count) }, (_, number) => upload(number)));
