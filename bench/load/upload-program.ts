/**
 * `node upload-program.ts ADDRESS COUNT BYTES`: writes so many values of so many bytes, all at once, and ends with 0 when each was
 * acknowledged.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';

const [address = '', count = '', bytes = ''] = process.argv.slice(2);
/** All values are views of it. Making each, and the copies of `fetch`, would take a core from what is measured. */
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
