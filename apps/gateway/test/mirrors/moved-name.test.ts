/** A gateway closes a connection after NOT_PRIMARY, so that its client resolves the name again. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { MemoryRegion, pair } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

function request(line: string, body = ''): string {
  const fields = body && `content-type: application/json\r\ncontent-length: ${body.length}\r\n`;
  return `${line} HTTP/1.1\r\nhost: localhost\r\n${fields}\r\n${body}`;
}

test('a standby closes the connection after it has refused a request, in REST, GraphQL and gRPC', async () => {
  const [, { harness }] = await pair();
  for (const bytes of [
    request('PUT /api/v1/keys/a', '1'),
    request('GET /api/v1/keys/a'),
    request('GET /api/v1/watch/'),
    request('POST /api/v1/batch/get', '{"keys":["a"]}'),
    request('POST /graphql', JSON.stringify({ query: '{ key(key: "a") { text } }' })),
  ]) {
    // This resolves when the gateway has closed the connection.
    const answer = await harness.exchange(bytes);
    expect(answer).toContain('NOT_PRIMARY');
    expect(
      answer
        .match(/^connection: [\w-]+/gim)
        ?.join()
        .toLowerCase(),
    ).toBe('connection: close');
  }
  const keyA = Uint8Array.of(0, 0, 0, 0, 3, 0x12, 1, 0x61);
  for (const method of ['Get', 'Watch']) {
    const session = connect(`http://127.0.0.1:${harness.gateway.grpcPort}`);
    const closed = once(session, 'close');
    const path = `/kvstore.v1.KVStore/${method}`;
    const head = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    const call = session.request({ ...head, te: 'trailers' }).resume();
    const [fields] = (await once(call.end(keyA), 'response')) as [Record<string, string>];
    expect(fields['grpc-message']).toContain('primary');
    await closed;
  }
});
